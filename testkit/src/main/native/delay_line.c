/*
 * delay_line DEVICE MICROSECONDS
 *
 * Returns each packet that is routed into the TUN device after a constant delay, until the standard
 * input ends. Many kernels of virtual machines lack netem, which would do the same.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

/* Further packets wait in the device's queue. */
#define HELD_MAX 65536

static struct {
  int64_t due_micros;
  ssize_t length;
  char *bytes;
} held[HELD_MAX];

static void require(int holds, const char *what) {
  if (!holds) {
    perror(what);
    exit(1);
  }
}

static int64_t now_micros(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

int main(int count, char **arguments) {
  if (count != 3) {
    fputs("usage: delay_line DEVICE MICROSECONDS\n", stderr);
    return 2;
  }
  struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
  strncpy(device.ifr_name, arguments[1], IFNAMSIZ - 1);
  int tun = open("/dev/net/tun", O_RDWR);
  require(tun >= 0 && ioctl(tun, TUNSETIFF, &device) == 0, arguments[1]);
  for (uint64_t first = 0, next = 0;;) {
    int64_t left = first < next ? held[first % HELD_MAX].due_micros - now_micros() : 1000000;
    if (left <= 0) {
      require(write(tun, held[first % HELD_MAX].bytes, held[first % HELD_MAX].length) > 0, "write");
      free(held[first++ % HELD_MAX].bytes);
      continue;
    }
    struct pollfd inputs[] = {{.fd = 0, .events = POLLIN}, {.fd = tun, .events = next - first < HELD_MAX ? POLLIN : 0}};
    ppoll(inputs, 2, &(struct timespec){left / 1000000, left % 1000000 * 1000}, NULL);
    if (inputs[0].revents) {
      return 0;
    }
    if (inputs[1].revents & POLLIN) {
      char *packet = malloc(ETH_DATA_LEN);
      require(packet != NULL, "malloc");
      held[next % HELD_MAX].length = read(tun, packet, ETH_DATA_LEN);
      held[next % HELD_MAX].bytes = packet;
      held[next++ % HELD_MAX].due_micros = now_micros() + atol(arguments[2]);
    }
  }
}
