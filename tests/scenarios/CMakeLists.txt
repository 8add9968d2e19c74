# Readable conversations with golden text, one folder per subject.
add_subdirectory(ledger)
