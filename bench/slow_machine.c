// Preloaded into the servers of a benchmark, so that they meet a cloud's disks and links on one machine.
//   BENCH_FLUSH_US=N            fsync() and fdatasync() sleep so long, and flush nothing.
//   BENCH_TROUBLE_FILE=PATH     while this file exists, the next two lines apply.
//   BENCH_TROUBLED_FLUSH_US=N   a flush sleeps so long instead.
//   BENCH_STALL_US=N, BENCH_STALL_EVERY_US=M   a flush that starts in the first N of each M waits for their end.
//   BENCH_RELAYS=PORT:RELAY,... a connection to PORT goes to RELAY instead, where bench/relay.cpp listens.
//   BENCH_READ_BYTES_A_SECOND=N all calls of pread() together get no more, as from a disk without a cache.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { relays_max = 16, microseconds_a_second = 1000000 };

static long flush_us;
static const char* trouble_file;
static long troubled_flush_us;
static long stall_us;
static long stall_every_us;
static double read_bytes_a_second;
static pthread_mutex_t disk = PTHREAD_MUTEX_INITIALIZER;
static struct {
  unsigned short port;
  unsigned short relay;
} relays[relays_max];
static int relay_count;
static int (*next_connect)(int, const struct sockaddr*, socklen_t);

static long number_in(const char* variable) {
  const char* const text = getenv(variable);
  return text != NULL ? atol(text) : 0;
}

__attribute__((constructor)) static void read_environment(void) {
  flush_us = number_in("BENCH_FLUSH_US");
  trouble_file = getenv("BENCH_TROUBLE_FILE");
  troubled_flush_us = number_in("BENCH_TROUBLED_FLUSH_US");
  stall_us = number_in("BENCH_STALL_US");
  stall_every_us = number_in("BENCH_STALL_EVERY_US");
  const char* const reading = getenv("BENCH_READ_BYTES_A_SECOND");
  read_bytes_a_second = reading != NULL ? atof(reading) : 0;
  const char* rest = getenv("BENCH_RELAYS");
  while (rest != NULL && relay_count < relays_max &&
         sscanf(rest, "%hu:%hu", &relays[relay_count].port, &relays[relay_count].relay) == 2) {
    ++relay_count;
    rest = strchr(rest, ',');
    rest = rest != NULL ? rest + 1 : NULL;
  }
  next_connect = dlsym(RTLD_NEXT, "connect");
}

static void sleep_us(long us) {
  prctl(PR_SET_TIMERSLACK, 1UL);  // The default of 50 microseconds would be added to each sleep.
  struct timespec rest = {us / microseconds_a_second, us % microseconds_a_second * 1000};
  while (us > 0 && nanosleep(&rest, &rest) != 0 && errno == EINTR) {
  }
}

static long rest_of_stall_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  const long now_us = now.tv_sec * microseconds_a_second + now.tv_nsec / 1000;
  return stall_every_us > 0 && now_us % stall_every_us < stall_us ? stall_us - now_us % stall_every_us : 0;
}

int fdatasync(int file) {
  (void)file;
  if (trouble_file != NULL && access(trouble_file, F_OK) == 0) {
    sleep_us(rest_of_stall_us() + (troubled_flush_us > 0 ? troubled_flush_us : flush_us));
  } else {
    sleep_us(flush_us);
  }
  return 0;
}

ssize_t pread(int file, void* into, size_t bytes, off_t offset) {
  const ssize_t got = syscall(SYS_pread64, file, into, bytes, offset);
  if (got > 0 && read_bytes_a_second > 0) {
    pthread_mutex_lock(&disk);
    sleep_us((long)((double)got / read_bytes_a_second * microseconds_a_second));
    pthread_mutex_unlock(&disk);
  }
  return got;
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
