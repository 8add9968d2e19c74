/* Puts a process on a machine of its own (LD_PRELOAD).

   MACHINE_BOOT_ID  a file with its boot id. Daemons with different ones cannot compare their monotonic clocks
   MACHINE_NAMES    the name center.test is unknown until this file exists, and then 127.0.0.1. No name server is asked for it */
#define _GNU_SOURCE  // NOLINT(bugprone-reserved-identifier): for RTLD_NEXT
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints,
                struct addrinfo** found) {
  if (host && strcmp(host, "center.test") == 0) {
    if (access(getenv("MACHINE_NAMES"), F_OK) != 0) return EAI_NONAME;
    host = "127.0.0.1";
  }
  __typeof__(getaddrinfo)* real = dlsym(RTLD_NEXT, "getaddrinfo");
  return real(host, port, hints, found);
}

FILE* fopen64(const char* path, const char* mode) {
  if (strcmp(path, "/proc/sys/kernel/random/boot_id") == 0) path = getenv("MACHINE_BOOT_ID");
  __typeof__(fopen64)* real = dlsym(RTLD_NEXT, "fopen64");
  return real(path, mode);
}
