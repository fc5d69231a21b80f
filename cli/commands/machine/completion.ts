/**
 * Shell completion. `deposito completion` prints a script for bash, zsh or fish; the script calls the hidden command
 * `complete-words`, which computes the candidates.
 */

import { Argument, type Command, type Option } from "commander";
import { pagesOf } from "../../../client/connection/paging.ts";
import type { DepositoClient } from "../../../client/index.ts";
import { bucketList, groupList, type List, policyList, userList } from "../../../client/operations/lists.ts";
import { inSession, type Session } from "../../session.ts";

export function addCompletion(program: Command): void {
  program
    .command("completion")
    .addArgument(new Argument("<shell>", "the shell to print a script for").choices(shells))
    .summary("print a shell completion script")
    .description(
      "Prints a script that completes commands, options, and the names of files and nodes in the cluster. To install it:\n" +
        `  bash  echo 'eval "$(deposito completion bash)"' >> ~/.bashrc\n` +
        `  zsh   echo 'eval "$(deposito completion zsh)"' >> ~/.zshrc\n` +
        "  fish  deposito completion fish > ~/.config/fish/completions/deposito.fish",
    )
    .action((shell: (typeof shells)[number]) => {
      process.stdout.write(completionScript(shell));
    });
  program
    .command("complete-words [words...]", { hidden: true })
    .description("Prints the completions for the last word. Called by the scripts that `completion` prints.")
    .action((words: string[]) =>
      inSession({ quiet: true }, async (session) => {
        const completions = await completeWords(program, words, session);
        if (completions.length > 0) process.stdout.write(`${completions.join("\n")}\n`);
      }),
    );
}

const timeoutMs = 2000;
const maxNames = 100;
const namedLists = new Map<string | undefined, (client: DepositoClient) => List<{ readonly name: string }>>([
  ["user", userList],
  ["group", groupList],
  ["policy", policyList],
  ["bucket", bucketList],
]);
/** The arguments that take names in the cluster. If no name matches, the shell falls back to local files. */
const remoteFileArguments: readonly string[] = ["name", "prefix", "folder", "from"];

/** The completions for the last of `words`; none for local files, which the shell completes. */
export async function completeWords(program: Command, words: readonly string[], session: Session): Promise<string[]> {
  const last = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  const command = before.reduce(descend, program);
  const completions = await candidates(command, before, last, session);
  return completions.filter((word) => word.startsWith(last));
}

function descend(command: Command, word: string): Command {
  if (word === "help") return command; // its argument is the name of another command
  return command.commands.find((subcommand) => subcommand.name() === word) ?? command;
}

async function candidates(
  command: Command,
  before: readonly string[],
  last: string,
  session: Session,
): Promise<string[]> {
  const option = pendingOption(command, before.at(-1));
  if (option?.long === "--profile") return [...session.profiles.names];
  if (option !== undefined) return option.argChoices ?? [];
  if (last.startsWith("-")) return command.options.flatMap(({ long, hidden }) => (long && !hidden ? [long] : []));
  if (command.commands.length > 0)
    return command
      .createHelp()
      .visibleCommands(command)
      .map((subcommand) => subcommand.name());
  if (command.parent?.name() === "profile") return [...session.profiles.names];
  const [argument] = command.registeredArguments;
  if (argument?.argChoices !== undefined) return argument.argChoices;
  return await remoteCandidates(argument?.name(), last, session);
}

/** The option whose value comes next. */
function pendingOption(command: Command, word: string | undefined): Option | undefined {
  return command.options.find(
    ({ short, long, required }) => required && word !== undefined && (word === short || word === long),
  );
}

async function remoteCandidates(argumentName: string | undefined, prefix: string, session: Session): Promise<string[]> {
  const signal = AbortSignal.any([session.signal, AbortSignal.timeout(timeoutMs)]);
  if (argumentName !== undefined && remoteFileArguments.includes(argumentName)) {
    const { records, prefixes } = await session.client().page({ prefix, delimiter: "/", limit: maxNames, signal });
    return [...prefixes, ...records.map(({ name }) => name)];
  }
  const list = namedLists.get(argumentName);
  if (list !== undefined) {
    // A search also finds the prefix inside names, so the first page may have too few that start with it.
    const read = (after: string | undefined) => list(session.client())({ search: prefix, after, limit: 1000, signal });
    const names: string[] = [];
    for await (const { entries } of pagesOf(read)) {
      names.push(...entries.map(({ name }) => name).filter((name) => name.startsWith(prefix)));
      if (names.length >= maxNames) break;
    }
    return names;
  }
  if (argumentName === "client")
    return (await Array.fromAsync(session.operator().clients({ signal }))).map(({ clientId }) => clientId);
  if (argumentName === "id" || argumentName === "node") {
    const { nodes } = await session.clusterView().cluster({ signal });
    return nodes.map(({ id }) => id);
  }
  return [];
}

export const shells = ["bash", "zsh", "fish"] as const;

// Completions are untrusted input, such as file names, so these scripts must never let the shell expand them.

const bash = `_deposito() {
  local word
  COMPREPLY=()
  while IFS= read -r word; do
    COMPREPLY+=("$word")
  done < <(deposito complete-words -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
  if [[ \${#COMPREPLY[@]} -eq 1 && \${COMPREPLY[0]} == */ ]]; then compopt -o nospace 2>/dev/null; fi
}
complete -o default -o filenames -F _deposito deposito
`;

const zsh = `#compdef deposito
_deposito() {
  local -a found
  found=("\${(@f)$(deposito complete-words -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -z \${found[1]} ]]; then
    _files
  else
    compadd -S '' -- "\${(@M)found:#*/}"
    compadd -- "\${(@)found:#*/}"
  fi
}
compdef _deposito deposito
`;

const fish = `function __deposito_words
  set -l before (commandline -opc)
  deposito complete-words -- $before[2..] (commandline -ct) 2>/dev/null
end
complete -c deposito -f -a '(__deposito_words)'
complete -c deposito -F -n '__fish_seen_subcommand_from put check sync serve backup restore salvage'
`;

export function completionScript(shell: (typeof shells)[number]): string {
  return { bash, zsh, fish }[shell];
}
