/*
 * Delays the packets that a firewall rule sends to netfilter's queue 0, each by the microseconds
 * that the argument gives, until standard input is closed. It does the job of netem, which the
 * kernels of small virtual machines often lack.
 *
 * The packets stay in the kernel. All have the same delay, and their IDs ascend, so one verdict
 * releases all that are due.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <libnetfilter_queue/libnetfilter_queue.h>
#include <linux/netfilter.h>

enum { CAPACITY = 1 << 16, SOCKET_BUFFER_BYTES = 16 << 20, NANOS_PER_SECOND = 1000000000 };

/* A ring of the waiting packets. The kernel's queue has the same capacity, so it cannot overflow. */
static struct {
  uint32_t id;
  int64_t due_nanos;
} packets[CAPACITY];
static uint64_t received, released;
static int64_t delay_nanos;

static int64_t now_nanos(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * NANOS_PER_SECOND + now.tv_nsec;
}

static void require(int condition, const char *what) {
  if (!condition) {
    perror(what);
    exit(1);
  }
}

static int hold(struct nfq_q_handle *queue, struct nfgenmsg *message, struct nfq_data *packet, void *unused) {
  packets[received % CAPACITY].id = ntohl(nfq_get_msg_packet_hdr(packet)->packet_id);
  packets[received++ % CAPACITY].due_nanos = now_nanos() + delay_nanos;
  return 0;
}

static void release_until(struct nfq_q_handle *queue, int64_t nanos) {
  uint64_t first = released;
  while (released < received && packets[released % CAPACITY].due_nanos <= nanos) released++;
  if (released > first) {
    require(nfq_set_verdict_batch(queue, packets[(released - 1) % CAPACITY].id, NF_ACCEPT) >= 0, "delay: releasing packets");
  }
}

int main(int count, char **arguments) {
  if (count != 2) {
    fputs("usage: delay MICROSECONDS\n", stderr);
    return 2;
  }
  delay_nanos = atoll(arguments[1]) * 1000;
  /* Waiting for a timer's slack or for a busy core would add to the delay. Only root may raise the priority. */
  prctl(PR_SET_TIMERSLACK, 1);
  setpriority(PRIO_PROCESS, 0, -15);

  struct nfq_handle *netfilter = nfq_open();
  require(netfilter != NULL, "delay: opening netfilter");
  struct nfq_q_handle *queue = nfq_create_queue(netfilter, 0, hold, NULL);
  require(queue != NULL, "delay: binding to the queue");
  nfnl_rcvbufsiz(nfq_nfnlh(netfilter), SOCKET_BUFFER_BYTES);
  require(nfq_set_mode(queue, NFQNL_COPY_META, 0) >= 0 && nfq_set_queue_maxlen(queue, CAPACITY) >= 0 &&
              nfq_set_queue_flags(queue, NFQA_CFG_F_GSO, NFQA_CFG_F_GSO) >= 0,
          "delay: configuring the queue");
  puts("ready");
  fflush(stdout);

  struct pollfd inputs[] = {{nfq_fd(netfilter), POLLIN}, {STDIN_FILENO, POLLIN}};
  while (inputs[1].revents == 0) {
    int64_t wait = released < received ? packets[released % CAPACITY].due_nanos - now_nanos() : NANOS_PER_SECOND;
    struct timespec timeout = {wait > 0 ? wait / NANOS_PER_SECOND : 0, wait > 0 ? wait % NANOS_PER_SECOND : 0};
    ppoll(inputs, 2, &timeout, NULL);
    char message[4096] __attribute__((aligned));
    for (int size; (size = recv(inputs[0].fd, message, sizeof message, MSG_DONTWAIT)) > 0;) {
      nfq_handle_packet(netfilter, message, size);
    }
    /* A full socket buffer means that the kernel has dropped packets, which would distort the results. */
    require(errno == EAGAIN, "delay: receiving packets");
    release_until(queue, now_nanos());
  }
  release_until(queue, INT64_MAX);
  return 0;
}
