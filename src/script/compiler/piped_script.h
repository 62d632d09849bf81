/* Piped script: runs a built-in script without the runtime library, which saves its memory.
 *
 * The script's only I/O is dgateCall(text). That writes a line to standard output, and returns the
 * next line of standard input. The process exits when that input ends. */
#ifndef SCRIPT_COMPILER_PIPED_SCRIPT_H
#define SCRIPT_COMPILER_PIPED_SCRIPT_H

/* Returns the exit status. */
int piped_script_run(const char *source);

#endif
