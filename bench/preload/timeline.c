/* Records what a process sends, receives, writes and syncs, and when its threads wake (LD_PRELOAD).

   Each process appends to the file TIMELINE/PID, which bench/timeline/events.py reads. The file is
   mapped, so an event costs no system call and survives a kill. What does not fit is left out. */
#define _GNU_SOURCE  // NOLINT(bugprone-reserved-identifier): for RTLD_NEXT
#include <dlfcn.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum Kind { kSend = 1, kReceive, kWrite, kSync, kWake, kHandOver };
enum { kFileBytes = 1 << 28, kSocketsMax = 4096 };

/* The event of a socket is followed by its `size` bytes. */
struct __attribute__((packed)) Event {
  int64_t began;
  int64_t ended;
  uint32_t thread;
  uint32_t size;
  uint16_t ports[2]; /* this end of the connection, and the other */
  uint32_t kind;
};

static char* file;
static _Atomic size_t used;
static uint16_t ports[kSocketsMax][2];

#define REAL(name)               \
  static __typeof__(name)* real; \
  if (!real) real = dlsym(RTLD_NEXT, #name)

__attribute__((constructor)) static void map_file(void) {
  char path[4096];
  (void)snprintf(path, sizeof path, "%s/%d", getenv("TIMELINE"), getpid());
  const int fd = open(path, O_RDWR | O_CREAT | O_TRUNC, 0600);
  if (fd < 0 || ftruncate(fd, kFileBytes) != 0) abort();
  file = mmap(NULL, kFileBytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (file == MAP_FAILED) abort();
  close(fd);
}

static int64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000000 + time.tv_nsec;
}

static void find_ports(int fd, struct Event* event) {
  if (fd < 0 || fd >= kSocketsMax) return;
  struct sockaddr_in6 address = {0}; /* The port of IPv4 is in the same place. */
  if (ports[fd][0] == 0 && getsockname(fd, &address, &(socklen_t){sizeof address}) == 0) {
    ports[fd][0] = ntohs(address.sin6_port);
    getpeername(fd, &address, &(socklen_t){sizeof address});
    ports[fd][1] = ntohs(address.sin6_port);
  }
  memcpy(event->ports, ports[fd], sizeof event->ports);
}

/* Returns `result`, which is the event's size. A failure is no event. */
static ssize_t record(enum Kind kind, int64_t began, int socket, const void* bytes,
                      ssize_t result) {
  static _Thread_local pid_t thread;
  if (result < 0 || !file) return result;
  if (thread == 0) thread = gettid();
  struct Event event = {began, now(), (uint32_t)thread, (uint32_t)result, {0, 0}, kind};
  find_ports(socket, &event);
  const size_t kept = event.ports[0] != 0 ? event.size : 0;
  const size_t at = atomic_fetch_add(&used, sizeof event + kept);
  if (at + 2 * sizeof event + kept > kFileBytes) return result;
  if (kept > 0) memcpy(file + at + sizeof event, bytes, kept);
  memcpy(file + at, &event, sizeof event);
  return result;
}

static void note(enum Kind kind, int64_t began) { record(kind, began, -1, NULL, 0); }

ssize_t send(int fd, const void* bytes, size_t size, int flags) {
  REAL(send);
  const int64_t began = now();
  return record(kSend, began, fd, bytes, real(fd, bytes, size, flags));
}

ssize_t recv(int fd, void* bytes, size_t size, int flags) {
  REAL(recv);
  const int64_t began = now();
  return record(kReceive, began, fd, bytes, real(fd, bytes, size, flags));
}

ssize_t pwritev(int fd, const struct iovec* parts, int count, off_t offset) {
  REAL(pwritev);
  const int64_t began = now();
  return record(kWrite, began, -1, NULL, real(fd, parts, count, offset));
}

int fdatasync(int fd) {
  REAL(fdatasync);
  const int64_t began = now();
  const int result = real(fd);
  note(kSync, began);
  return result;
}

int epoll_wait(int fd, struct epoll_event* events, int count, int timeout) {
  REAL(epoll_wait);
  const int result = real(fd, events, count, timeout);
  if (timeout != 0) note(kWake, now());
  return result;
}

int pthread_cond_wait(pthread_cond_t* restrict condition, pthread_mutex_t* restrict mutex) {
  REAL(pthread_cond_wait);
  const int result = real(condition, mutex);
  note(kWake, now());
  return result;
}

int pthread_cond_signal(pthread_cond_t* condition) {
  REAL(pthread_cond_signal);
  note(kHandOver, now());
  return real(condition);
}

/* This is how Asio wakes the loop from another thread. */
int epoll_ctl(int fd, int change, int watched, struct epoll_event* event) {
  REAL(epoll_ctl);
  if (change == EPOLL_CTL_MOD && (event->events & EPOLLPRI) == 0) note(kHandOver, now());
  return real(fd, change, watched, event);
}

int close(int fd) {
  REAL(close);
  if (fd >= 0 && fd < kSocketsMax) ports[fd][0] = 0;
  return real(fd);
}
