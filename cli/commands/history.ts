import type { Command } from "commander";
import type { FileVersion } from "../../client/index.ts";
import { sizeText, timeText } from "../format.ts";
import { lockText } from "../lock-text.ts";
import { withCommonOptions } from "../options.ts";
import { type CommonOptions, inSession, type Session } from "../session.ts";

interface HistoryOptions extends CommonOptions {
  readonly deleted?: boolean;
}

/** A table is made of so many lines at once. */
const linesAtOnce = 1000;

export function addHistory(program: Command): void {
  withCommonOptions(
    program
      .command("history <name>")
      .summary("show what a file was before")
      .description(
        "Lists the versions of a file, the newest first; a name that ends with / stands for what is in that folder.\n" +
          "They are kept where a rule says so (deposito rule). deposito revert brings one back.",
      )
      .option("--deleted", "of a folder: only files that were deleted"),
    { "--deleted": "always" },
  ).action((name: string, options: HistoryOptions) =>
    inSession(options, (session) => history(session, name, options.deleted === true)),
  );
}

async function history(session: Session, name: string, deleted: boolean): Promise<void> {
  const { output, signal } = session;
  const { versions } = session.client();
  const isFolder = deleted || name.endsWith("/");
  const prefix = name === "/" ? "" : name;
  const found = isFolder ? versions.list({ prefix, deleted, signal }) : versions.history(name, { signal });
  let some: FileVersion[] = [];
  const tell = async () => {
    if (!output.isJson) output.result(some, await tableOf(session, some, isFolder));
    some = [];
  };
  for await (const version of found) {
    if (output.isUnheard) return;
    if (output.isJson) output.result(version, "");
    else some.push(version);
    if (some.length === linesAtOnce) await tell();
  }
  if (some.length > 0) await tell();
}

function tableOf({ output }: Session, versions: readonly FileVersion[], isFolder: boolean): Promise<readonly string[]> {
  const { columns, fields, locale, outcomes, now } = output.texts;
  const names = { replaced: outcomes.replaced, deleted: outcomes.removed };
  const when = (time: string | null) => (time === null ? "-" : timeText(time));
  const cells = versions.map(({ name, version, since, size, ended, endedAt, keptUntil, ...more }) => [
    version,
    when(since),
    sizeText(size, locale),
    ended === null ? now : `${names[ended]} ${when(endedAt)}`,
    lockText(more, output.texts) ?? when(keptUntil),
    ...(isFolder ? [name] : []),
  ]);
  const { since, until, keptUntil, file } = columns;
  return output.table([fields.version, since, fields.size, until, keptUntil, ...(isFolder ? [file] : [])], cells);
}
