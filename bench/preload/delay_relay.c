/* The network between the machines of a benchmark: passes TCP connections on, and delays their bytes.

   delay_relay NANOSECONDS FD PORT [FD PORT]...

   What connects to the listening socket FD is joined to that PORT of loopback. A single thread serves all
   connections, so that the relay takes little processor time from the servers. So a server that
   stops reading holds up all links. */
#define _GNU_SOURCE  // NOLINT(bugprone-reserved-identifier): for epoll_pwait2
#include <err.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { kSocketsMax = 1024, kEventsMax = 64, kSecond = 1000000000 };

/* The bytes of one read. Without bytes, it is the end of the connection. */
struct Packet {
  struct Packet* next;
  int64_t due;
  int to;
  size_t size;
  char bytes[];
};

static struct {
  uint16_t port; /* of a listening socket */
  int partner;
  int has_ended;
} sockets[kSocketsMax];
static struct Packet* oldest;
static struct Packet* newest;
static int epoll;

static int64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

static void watch(int fd, int partner) {
  if (fd < 0 || fd >= kSocketsMax) abort();
  sockets[fd].partner = partner;
  sockets[fd].has_ended = 0;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN, {.fd = fd}});
}

/* If nothing listens at the port, the first reads fail and end the connection. */
static void join(int listener) {
  const struct sockaddr_in address = {.sin_family = AF_INET,
                                      .sin_port = htons(sockets[listener].port),
                                      .sin_addr = {htonl(INADDR_LOOPBACK)}};
  const int caller = accept(listener, NULL, NULL);
  const int server = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(server, &address, sizeof address) != 0) shutdown(caller, SHUT_RDWR);
  watch(caller, server);
  watch(server, caller);
}

static void receive(int fd, int64_t delay) {
  static char buffer[1 << 18];
  const ssize_t got = recv(fd, buffer, sizeof buffer, 0);
  const size_t size = got > 0 ? (size_t)got : 0;
  if (size == 0) epoll_ctl(epoll, EPOLL_CTL_DEL, fd, NULL);
  struct Packet* packet = malloc(sizeof *packet + size);
  if (!packet) abort();
  *packet = (struct Packet){NULL, now() + delay, sockets[fd].partner, size};
  memcpy(packet->bytes, buffer, size);
  *(oldest ? &newest->next : &oldest) = packet;
  newest = packet;
}

static void deliver_oldest(void) {
  struct Packet* packet = oldest;
  const int to = packet->to;
  oldest = packet->next;
  if (packet->size > 0) {
    send(to, packet->bytes, packet->size, MSG_NOSIGNAL);
  } else if (sockets[sockets[to].partner].has_ended) {
    close(sockets[to].partner);
    close(to);
  } else {
    sockets[to].has_ended = 1;
    shutdown(to, SHUT_WR);
  }
  free(packet);
}

int main(int argc, char** argv) {
  if (argc < 4) return 2;
  const int64_t delay = strtoll(argv[1], NULL, 10);
  epoll = epoll_create1(0);
  prctl(PR_SET_TIMERSLACK, 1UL);
  for (int i = 2; i + 1 < argc; i += 2) {
    const int listener = (int)strtol(argv[i], NULL, 10);
    watch(listener, -1);
    sockets[listener].port = (uint16_t)strtol(argv[i + 1], NULL, 10);
  }
  for (;;) {
    int64_t wait = 0;
    while (oldest && (wait = oldest->due - now()) <= 0) deliver_oldest();
    const struct timespec timeout = {wait / kSecond, wait % kSecond};
    struct epoll_event events[kEventsMax];
    const int ready = epoll_pwait2(epoll, events, kEventsMax, oldest ? &timeout : NULL, NULL);
    if (ready < 0 && errno != EINTR) err(1, "epoll_pwait2");
    for (int i = 0; i < ready; ++i) {
      const int fd = events[i].data.fd;
      sockets[fd].port != 0 ? join(fd) : receive(fd, delay);
    }
  }
}
