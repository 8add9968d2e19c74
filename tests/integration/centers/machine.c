/* Puts a process on a machine of its own (LD_PRELOAD).

   MACHINE_BOOT_ID  a file with its boot id. Daemons with different ones cannot compare their monotonic clocks
   MACHINE_NAMES    the name center.test is unknown until this file exists, and then 127.0.0.1. No name server is asked for it
   MACHINE_FREE     while this file exists, its size is the free space of every disk
   MACHINE_SYNC     while this file exists, each sync takes a millisecond longer for each of its bytes */
#define _GNU_SOURCE  // NOLINT(bugprone-reserved-identifier): for RTLD_NEXT
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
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

/* Returns the size of the file that this variable names, or 0 if there is no such file. */
static off_t size_of_file(const char* variable) {
  const char* path = getenv(variable);
  struct stat facts;
  return path && stat(path, &facts) == 0 ? facts.st_size : 0;
}

int statvfs(const char* restrict path, struct statvfs* restrict facts) {
  const off_t free_bytes = size_of_file("MACHINE_FREE");
  __typeof__(statvfs)* real = dlsym(RTLD_NEXT, "statvfs");
  const int status = real(path, facts);
  if (status == 0 && free_bytes > 0) facts->f_bavail = (fsblkcnt_t)free_bytes / facts->f_frsize;
  return status;
}

static int delayed_sync(const char* name, int fd) {
  const off_t milliseconds = size_of_file("MACHINE_SYNC");
  if (milliseconds > 0) usleep((useconds_t)milliseconds * 1000);
  __typeof__(fsync)* real = dlsym(RTLD_NEXT, name);
  return real(fd);
}

int fsync(int fd) { return delayed_sync("fsync", fd); }

int fdatasync(int fd) { return delayed_sync("fdatasync", fd); }
