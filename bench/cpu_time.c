/* Reads lines of process IDs, and prints the CPU time of each line in microseconds, or -1 if a process
 * is gone. Unlike /proc, the clocks are exact and include threads that have ended. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static long long total_us(char *pids)
{
    long long ns = 0;
    for (pid_t pid = 0; (pid = (pid_t)strtol(pids, &pids, 10)) > 0;) {
        clockid_t id = 0;
        struct timespec t;
        if (clock_getcpuclockid(pid, &id) != 0 || clock_gettime(id, &t) != 0)
            return -1;
        ns += t.tv_sec * 1000000000LL + t.tv_nsec;
    }
    return ns / 1000;
}

int main(void)
{
    char line[4096];
    while (fgets(line, sizeof(line), stdin) != NULL) {
        (void)printf("%lld\n", total_us(line));
        (void)fflush(stdout);
    }
    return EXIT_SUCCESS;
}
