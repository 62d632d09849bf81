/* "dgate completion": prints a shell completion script.
 * The scripts only forward the words; the program computes the candidates
 * (programs/cli/complete_command.h). */
#include <stdio.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/program_name.h"
#include "programs/cli/client/command.h"
#include "programs/cli/term/diag.h"

static const struct usage USAGE = {
    .program = "dgate completion",
    .synopsis = "bash | zsh | fish",
    .summary = "print a shell completion script",
    .text = "To load it in the current shell, run source <(dgate completion bash), the same "
            "for zsh, or dgate completion fish | source. The packages install the scripts.",
};

/* bash splits words at "=" and ":", and completes only the part after the last of them. */
static const char BASH[] =
    "_dgate_cli() {\n"
    "    local i word='' line=() found\n"
    "    for ((i = 1; i <= COMP_CWORD; i++)); do\n"
    "        word+=${COMP_WORDS[i]}\n"
    "        if [[ $i = \"$COMP_CWORD\" || ! (${COMP_WORDS[i]} =~ [=:]$ || ${COMP_WORDS[i + 1]} =~ "
    "^[=:]) ]]; then\n"
    "            line+=(\"$word\")\n"
    "            word=''\n"
    "        fi\n"
    "    done\n"
    "    word=${line[-1]}\n"
    "    mapfile -t found < <(\"${COMP_WORDS[0]}\" --complete \"${line[@]}\" 2>/dev/null)\n"
    "    found=(\"${found[@]%%$'\\t'*}\")\n"
    "    if [ \"${found[0]}\" = :files ]; then\n"
    "        compopt -o filenames\n"
    "        mapfile -t COMPREPLY < <(compgen -f -- \"${word##*[=:]}\")\n"
    "        return\n"
    "    fi\n"
    "    [[ $word != *[=:]* ]] || found=(\"${found[@]#\"${word%\"${word##*[=:]}\"}\"}\")\n"
    "    mapfile -t COMPREPLY < <(printf '%q\\n' \"${found[@]}\")\n"
    "    [[ ${#found[@]} -gt 0 ]] || COMPREPLY=()\n"
    "    [[ ${COMPREPLY[0]} != *= ]] || compopt -o nospace\n"
    "}\n";

static const char ZSH_BODY[] =
    "    local line names=() shown=()\n"
    "    for line in \"${(@f)$(\"${words[1]}\" --complete \"${(@)words[2,CURRENT]}\" "
    "2>/dev/null)}\"; do\n"
    "        if [[ $line = :files ]]; then\n"
    "            compset -P '*='\n"
    "            _files\n"
    "            return\n"
    "        fi\n"
    "        [[ -n $line ]] || continue\n"
    "        names+=(\"${line%%$'\\t'*}\")\n"
    "        shown+=(\"${line/$'\\t'/  }\")\n"
    "    done\n"
    "    if [[ ${names[1]} = *= ]]; then\n"
    "        compadd -S '' -l -d shown -a names\n"
    "    else\n"
    "        compadd -l -d shown -a names\n"
    "    fi\n";

static const char FISH[] =
    "function __dgate_cli\n"
    "    set -l line (commandline -opc) (commandline -ct)\n"
    "    set -l found ($line[1] --complete $line[2..-1] 2>/dev/null)\n"
    "    if test \"$found[1]\" = :files\n"
    "        __fish_complete_path (string replace -r '.*=' '' -- $line[-1])\n"
    "    else\n"
    "        string join \\n -- $found\n"
    "    end\n"
    "end\n";

static void print_bash(const char *name)
{
    (void)printf("# Completion of %s for bash.\n%scomplete -F _dgate_cli %s\n", name, BASH, name);
}

static void print_zsh(const char *name)
{
    (void)printf("#compdef %s\n# Completion of %s for zsh.\n", name, name);
    (void)printf("_%s() {\n%s}\n", name, ZSH_BODY);
    (void)printf("if [ \"$funcstack[1]\" = _%s ]; then _%s \"$@\"; else compdef _%s %s; fi\n", name,
                 name, name, name);
}

static void print_fish(const char *name)
{
    (void)printf("# Completion of %s for fish.\n%scomplete -c %s -f -a '(__dgate_cli)'\n", name,
                 FISH, name);
}

static enum exit_status print_script(struct command_call *call)
{
    static const struct {
        const char *shell;
        void (*print)(const char *name);
    } scripts[] = {{"bash", print_bash}, {"zsh", print_zsh}, {"fish", print_fish}};
    const char *shell = call->arguments.operands.v[0];
    for (size_t i = 0; i < ARRAY_LEN(scripts); i++) {
        if (strcmp(shell, scripts[i].shell) != 0)
            continue;
        scripts[i].print(program_name_get()); /* main() reports a failed write */
        return EXIT_STATUS_OK;
    }
    return diag_usage("unsupported shell %s; expected bash, zsh or fish", shell);
}

const struct command completion_command = {
    .usage = &USAGE,
    .max_operands = 1,
    .missing_operand = "missing shell; usage: dgate completion bash | zsh | fish",
    .run = print_script,
};
