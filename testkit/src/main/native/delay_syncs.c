/*
 * delay_syncs FILE PROGRAM [ARGUMENT...]
 *
 * Becomes PROGRAM, whose syncs then wait for as long as FILE says. A seccomp filter reports each sync
 * to a child process, which lets it continue when its time has come. Unlike a tracer, the filter stops
 * no other system call. Unlike a preloaded library, it also works for Go. It needs Linux 5.5.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* Further syncs wait in the kernel's queue. */
#define WAITING_MAX 256

/* A new delay reaches the syncs that already wait after at most this time. */
#define CHECK_MILLIS 20

/* The content of FILE. SyncDelay.java writes the first field and reads the second. */
struct control {
  _Atomic int32_t delay_millis;
  _Atomic int32_t waiting;
};

struct held_sync {
  uint64_t id;
  int64_t begun_millis;
};

static void require(int holds, const char *what) {
  if (!holds) {
    perror(what);
    exit(1);
  }
}

static int64_t now_millis(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Returns the descriptor that reports the syncs. An exec closes it. */
static int install_filter(void) {
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 3, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 2, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_msync, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
  };
  struct sock_fprog filter = {sizeof rules / sizeof rules[0], rules};
  require(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0, "prctl");
  int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
  require(listener >= 0, "seccomp");
  return listener;
}

/* Returns 0 if a signal has interrupted the sync. The kernel reports it again when it restarts. */
static int ask(int listener, unsigned long request, void *argument) {
  int result = TEMP_FAILURE_RETRY(ioctl(listener, request, argument));
  require(result == 0 || errno == ENOENT, "seccomp notification");
  return result == 0;
}

static _Noreturn void delay_syncs(int listener, struct control *control) {
  struct held_sync held[WAITING_MAX];
  int count = 0;
  for (;;) {
    int timeout = CHECK_MILLIS;
    for (int i = count - 1; i >= 0; i--) {
      int64_t left = held[i].begun_millis + control->delay_millis - now_millis();
      if (left <= 0) {
        struct seccomp_notif_resp response = {.id = held[i].id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
        ask(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
        held[i] = held[--count];
      } else if (left < timeout) {
        timeout = (int)left;
      }
    }
    if (control->waiting != count) { /* A healthy member must not keep the file's page dirty. */
      control->waiting = count;
    }
    struct pollfd reported = {.fd = listener, .events = count < WAITING_MAX ? POLLIN : 0};
    struct seccomp_notif next = {0};
    if (poll(&reported, 1, count > 0 ? timeout : -1) > 0 && (reported.revents & POLLIN) &&
        ask(listener, SECCOMP_IOCTL_NOTIF_RECV, &next)) {
      held[count++] = (struct held_sync){next.id, now_millis()};
    }
  }
}

int main(int count, char **arguments) {
  if (count < 3) {
    fputs("usage: delay_syncs FILE PROGRAM [ARGUMENT...]\n", stderr);
    return 2;
  }
  int file = open(arguments[1], O_RDWR | O_CLOEXEC);
  require(file >= 0, arguments[1]);
  struct control *control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  require(control != MAP_FAILED, "mmap");
  int listener = install_filter();
  pid_t program = getpid();
  pid_t child = fork();
  require(child >= 0, "fork");
  if (child == 0) {
    require(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0, "prctl");
    if (getppid() != program) {
      return 0;
    }
    delay_syncs(listener, control);
  }
  execvp(arguments[2], arguments + 2);
  perror(arguments[2]);
  return 1;
}
