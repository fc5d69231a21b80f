/** `deposito watch`: prints the changes of files as they happen. */

import type { Command } from "commander";
import { toFolderPrefix, withCommonOptions } from "../../options/common-options.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";

export function addWatch(program: Command): void {
  withCommonOptions(
    program
      .command("watch [folder]")
      .summary("show changes of files as they happen")
      .description(
        "Prints the time, the kind and the file's name for each change, through any node, until Ctrl-C.\n" +
          "If the connection breaks, it warns that changes may be missing, and goes on.",
      ),
  ).action((folder: string | undefined, options: CommonOptions) =>
    inSession(options, (session) => watch(session, folder ?? "/")),
  );
}

async function watch(session: Session, folder: string): Promise<void> {
  const { output, signal } = session;
  const prefix = toFolderPrefix(folder);
  const { isPartial } = await session.client().page({ prefix, limit: 1, signal });
  if (isPartial === true) session.reportPartial(prefix, {}, { mayFail: false });
  for await (const item of session.client().watch({ prefix, signal })) {
    if (item.type === "connected") output.note(output.texts.watching(prefix || "/", item.endpoint));
    if (item.type === "disconnected")
      output.warning({ warning: "changes-missed", endpoint: item.endpoint }, output.texts.changesMissed(item.endpoint));
    if (item.type === "change") {
      const { type: _type, ...change } = item;
      output.result(change, `${change.at}  ${change.event}  ${change.name}`);
    }
    if (output.isStdoutClosed) return;
  }
}
