#include "programs/cli/term/terminal.h"

#include <locale.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include "core/base/now.h"
#include "core/base/str.h"
#include "core/base/time_units.h"
#include "core/codec/text_encoding.h"

void terminal_init(void)
{
    (void)setlocale(LC_CTYPE, "C.UTF-8"); /* NOLINT(concurrency-mt-unsafe): the only thread */
}

bool terminal_is_stdout(void)
{
    return isatty(STDOUT_FILENO) != 0;
}

bool terminal_can_prompt(void)
{
    return isatty(STDIN_FILENO) != 0 && isatty(STDERR_FILENO) != 0;
}

size_t terminal_height(void)
{
    enum { FALLBACK = 24 };
    struct winsize size = {0};
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0 ? FALLBACK
                                                                            : size.ws_row;
}

size_t terminal_width(void)
{
    enum { FALLBACK = 80 };
    struct winsize size = {0};
    if (!terminal_is_stdout())
        return SIZE_MAX;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
        return FALLBACK;
    return size.ws_col;
}

static bool has_colours(int fd)
{
    const char *no_color = getenv("NO_COLOR");
    const char *term = getenv("TERM");
    return isatty(fd) != 0 && (no_color == NULL || *no_color == '\0') && term != NULL &&
           strcmp(term, "dumb") != 0;
}

const char *terminal_style(int fd, enum terminal_style style)
{
    static const char *const codes[] = {
        [TERMINAL_PLAIN] = "\x1b[0m",  [TERMINAL_BOLD] = "\x1b[1m", [TERMINAL_RED] = "\x1b[31m",
        [TERMINAL_GREEN] = "\x1b[32m", [TERMINAL_DIM] = "\x1b[2m",
    };
    return has_colours(fd) ? codes[style] : "";
}

static char *read_line(void)
{
    char *line = NULL;
    size_t size = 0;
    const ssize_t n = getline(&line, &size, stdin);
    if (n < 0) {
        free(line);
        return NULL;
    }
    const struct str text = text_encoding_strip_bom((struct str){line, strcspn(line, "\r\n")});
    memmove(line, text.p, text.len);
    line[text.len] = '\0';
    return line;
}

/* Terminal settings from before echo was disabled. */
static struct termios saved_settings;

static void on_interrupt(int signum)
{
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved_settings);
    (void)signal(signum, SIG_DFL);
    (void)raise(signum);
}

static void print_prompt(const char *prompt)
{
    (void)fputs(prompt, stderr);
    (void)fflush(stderr);
}

/* Discards input typed before the prompt, because it was echoed. */
static char *prompt_secret(const char *prompt)
{
    if (tcgetattr(STDIN_FILENO, &saved_settings) != 0) {
        print_prompt(prompt);
        return read_line();
    }
    struct termios no_echo = saved_settings;
    no_echo.c_lflag &= ~(tcflag_t)ECHO;
    (void)signal(SIGINT, on_interrupt);
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &no_echo);
    print_prompt(prompt);
    char *line = read_line();
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved_settings);
    (void)signal(SIGINT, SIG_DFL);
    (void)fputc('\n', stderr);
    return line;
}

char *terminal_prompt(const char *prompt, bool secret)
{
    if (secret)
        return prompt_secret(prompt);
    print_prompt(prompt);
    return read_line();
}

bool terminal_confirm(const char *prompt)
{
    char *input = terminal_prompt(prompt, false);
    const bool yes = input != NULL && (str_eq_nocase(str_of(input), STR("y")) ||
                                       str_eq_nocase(str_of(input), STR("yes")));
    free(input);
    return yes;
}

void terminal_clock(char out[TERMINAL_CLOCK_SIZE])
{
    struct tm t = {0};
    const time_t now = (time_t)(now_wall_ms() / MS_PER_S);
    if (localtime_r(&now, &t) == NULL || strftime(out, TERMINAL_CLOCK_SIZE, "%H:%M:%S", &t) == 0)
        out[0] = '\0';
}
