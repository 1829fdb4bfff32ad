/*
 * forbid_calls some|none PROGRAM [ARGUMENT...]
 *
 * Becomes PROGRAM under a seccomp filter. With "some", the filter ends the process at the calls that
 * systemd's SystemCallFilter=~@privileged @resources forbids. With "none", it allows every call.
 */
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FORBID(name) \
  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##name, 0, 1), BPF_STMT(BPF_RET | BPF_K, action)

int main(int count, char **words) {
  if (count < 3) {
    fputs("usage: forbid_calls some|none PROGRAM [ARGUMENT...]\n", stderr);
    return 2;
  }
  unsigned action = strcmp(words[1], "none") == 0 ? SECCOMP_RET_ALLOW : SECCOMP_RET_KILL_PROCESS;
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      /* @resources */
      FORBID(ioprio_set), FORBID(mbind), FORBID(migrate_pages), FORBID(move_pages),
      FORBID(sched_setaffinity), FORBID(sched_setattr), FORBID(sched_setparam),
      FORBID(sched_setscheduler), FORBID(set_mempolicy), FORBID(setpriority), FORBID(setrlimit),
      /* @privileged */
      FORBID(acct), FORBID(adjtimex), FORBID(bpf), FORBID(capset), FORBID(chroot),
      FORBID(clock_adjtime), FORBID(clock_settime), FORBID(delete_module), FORBID(fanotify_init),
      FORBID(fanotify_mark), FORBID(fchown), FORBID(fchownat), FORBID(finit_module),
      FORBID(init_module), FORBID(kexec_load), FORBID(open_by_handle_at), FORBID(pivot_root),
      FORBID(quotactl), FORBID(reboot), FORBID(setdomainname), FORBID(setfsuid), FORBID(setgid),
      FORBID(setgroups), FORBID(sethostname), FORBID(setregid), FORBID(setresgid),
      FORBID(setresuid), FORBID(setreuid), FORBID(settimeofday), FORBID(setuid), FORBID(swapoff),
      FORBID(swapon), FORBID(vhangup),
#ifdef SYS_chown
      FORBID(chown), FORBID(lchown),
#endif
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 &&
      prctl(PR_SET_SECCOMP, (long)SECCOMP_MODE_FILTER, &filter) == 0) {
    execvp(words[2], words + 2);
  }
  perror("forbid_calls");
  return 1;
}
