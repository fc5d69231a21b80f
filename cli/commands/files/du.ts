/** `deposito du`: shows the storage used by each folder, and the client's quota usage. */

import type { Command } from "commander";
import { sizeText } from "../../../client/display/sizes.ts";
import type { FolderUsage } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { toFolderPrefix } from "../../options/common-options.ts";
import { emptyPrefixError } from "../../remote/list-prefix.ts";
import type { Session } from "../../session.ts";

export function addDu(program: Command): void {
  clusterCommand(
    program
      .command("du [folder]")
      .summary("show the storage used by each folder")
      .description(
        "Shows each folder's file count, size, and size including replicas. The last line is the total.\n" +
          "Without a folder, also shows how much of the client's quota is used.",
      ),
  ).run((session, folder: string | undefined) => du(session, folder ?? "/"));
}

async function du(session: Session, typedFolder: string): Promise<void> {
  const { output, signal } = session;
  const prefix = /^\.\/?$/.test(typedFolder) ? "" : toFolderPrefix(typedFolder);
  const { folders, ...totals } = await session.client().usage({ prefix, delimiter: "/", signal });
  if (totals.isPartial === true) session.reportPartial(prefix, totals);
  if (totals.files === 0 && prefix !== "") throw emptyPrefixError(session, prefix);
  const account = prefix === "" ? await session.client().account({ signal }) : undefined;
  const { quotaBytes, versionBytes } = account ?? {};
  for (const folder of output.isJson ? folders : []) output.result(folder, "");
  const { locale } = output.texts;
  const lines = await tableOf(session, [...folders, { prefix, ...totals }]);
  // Use the account's figure, because unfinished uploads also count towards the quota.
  if (account !== undefined && typeof quotaBytes === "number") {
    const used = output.texts.quotaUsed(
      sizeText(account.bytes + (versionBytes ?? 0), locale),
      sizeText(quotaBytes, locale),
    );
    lines.push(versionBytes ? `${used}, ${output.texts.usedByS3Versions(sizeText(versionBytes, locale))}` : used);
  }
  output.result({ prefix, ...totals, quotaBytes, versionBytes }, lines);
}

async function tableOf({ output }: Session, rows: readonly Omit<FolderUsage, "modifiedAt">[]): Promise<string[]> {
  const { columns, fields, locale } = output.texts;
  const cells = rows.map(({ prefix, files, bytes, replicaBytes }) => [
    files,
    sizeText(bytes, locale),
    sizeText(replicaBytes, locale),
    prefix === "" ? "." : prefix,
  ]);
  return [...(await output.table([columns.files, fields.size, columns.withReplicas, columns.folder], cells))];
}
