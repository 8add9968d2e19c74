/* Gives a server of a benchmark the disk and the links of a machine of its own (LD_PRELOAD).

   MACHINE_DISK     a file of 8 bytes that all processes of the machine share
   MACHINE_SYNC_NS  how long the disk takes for a flush. Nothing is really synced
   MACHINE_DETOURS  " PORT:OTHER PORT:OTHER". A connection to such a port goes to the other one */
#define _GNU_SOURCE  // NOLINT(bugprone-reserved-identifier): for RTLD_NEXT
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

static const int64_t kSecond = 1000000000;
static _Atomic int64_t* last_flush; /* when the newest flush begins, which may be in the future */
static int64_t sync_ns;
static const char* detours;

__attribute__((constructor)) static void attach_disk(void) {
  const char* disk = getenv("MACHINE_DISK");
  const char* sync_time = getenv("MACHINE_SYNC_NS");
  detours = getenv("MACHINE_DETOURS");
  if (!disk || !sync_time || !detours) abort();
  const int file = open(disk, O_RDWR);
  last_flush = mmap(NULL, sizeof *last_flush, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (last_flush == MAP_FAILED) abort();
  close(file);
  sync_ns = strtoll(sync_time, NULL, 10);
}

/* As in Linux, a disk does one flush at a time, and the syncs that arrive meanwhile share the next. */
int fdatasync(int fd) {
  (void)fd;
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  const int64_t now = time.tv_sec * kSecond + time.tv_nsec;
  int64_t begins = *last_flush;
  while (begins < now) {
    const int64_t next = begins + sync_ns > now ? begins + sync_ns : now;
    if (atomic_compare_exchange_strong(last_flush, &begins, next)) begins = next;
  }
  time = (struct timespec){(begins + sync_ns) / kSecond, (begins + sync_ns) % kSecond};
  prctl(PR_SET_TIMERSLACK, 1UL);
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) == EINTR) continue;
  return 0;
}

int fsync(int fd) { return fdatasync(fd); }

int connect(int fd, __CONST_SOCKADDR_ARG to, socklen_t length) {
  __typeof__(connect)* real = dlsym(RTLD_NEXT, "connect");
  if (to.__sockaddr__->sa_family != AF_INET) return real(fd, to, length);
  struct sockaddr_in address = *to.__sockaddr_in__;
  char key[16];
  const int key_length = snprintf(key, sizeof key, " %d:", ntohs(address.sin_port));
  const char* found = strstr(detours, key);
  if (found) address.sin_port = htons((uint16_t)strtol(found + key_length, NULL, 10));
  return real(fd, &address, sizeof address);
}
