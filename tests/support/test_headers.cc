// An empty program that owns the tests' precompiled headers.
int main() { return 0; }
