/* "dgate test" command. */
#ifndef PROGRAMS_RUNTIME_COMMANDS_TEST_COMMAND_H
#define PROGRAMS_RUNTIME_COMMANDS_TEST_COMMAND_H

/* Runs the command and returns the exit status. args is NULL-terminated, without the command
 * name. */
int test_command_run(char **args);

#endif
