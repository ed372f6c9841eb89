// Preloaded into the servers of a benchmark, so that they meet a cloud's disks and links on one machine.
//   BENCH_FLUSH_US=N            fsync() and fdatasync() sleep so long, and flush nothing.
//   BENCH_RELAYS=PORT:RELAY,... a connection to PORT goes to RELAY instead, where bench/relay.cpp listens.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { relays_max = 16, microseconds_a_second = 1000000 };

static long flush_us;
static struct {
  unsigned short port;
  unsigned short relay;
} relays[relays_max];
static int relay_count;
static int (*next_connect)(int, const struct sockaddr*, socklen_t);

__attribute__((constructor)) static void read_environment(void) {
  const char* const flush = getenv("BENCH_FLUSH_US");
  flush_us = flush != NULL ? atol(flush) : 0;
  const char* rest = getenv("BENCH_RELAYS");
  while (rest != NULL && relay_count < relays_max &&
         sscanf(rest, "%hu:%hu", &relays[relay_count].port, &relays[relay_count].relay) == 2) {
    ++relay_count;
    rest = strchr(rest, ',');
    rest = rest != NULL ? rest + 1 : NULL;
  }
  next_connect = dlsym(RTLD_NEXT, "connect");
}

int fdatasync(int file) {
  (void)file;
  prctl(PR_SET_TIMERSLACK, 1UL);  // The default of 50 microseconds would be added to each sleep.
  struct timespec rest = {flush_us / microseconds_a_second, flush_us % microseconds_a_second * 1000};
  while (nanosleep(&rest, &rest) != 0 && errno == EINTR) {
  }
  return 0;
}

int fsync(int file) {
  return fdatasync(file);
}

// Java connects to IPv4 addresses through IPv6 sockets.
int connect(int socket, const struct sockaddr* address, socklen_t size) {
  union {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
  } target;
  if (size > sizeof target || (address->sa_family != AF_INET && address->sa_family != AF_INET6)) {
    return next_connect(socket, address, size);
  }
  memcpy(&target, address, size);
  in_port_t* const port = address->sa_family == AF_INET ? &target.v4.sin_port : &target.v6.sin6_port;
  for (int i = 0; i < relay_count; ++i) {
    if (ntohs(*port) == relays[i].port) {
      *port = htons(relays[i].relay);
      break;
    }
  }
  return next_connect(socket, &target.any, size);
}
