/** `deposito du`: shows the storage used by each folder, and the client's quota usage. */

import type { Command } from "commander";
import { sizeText } from "../../../client/display/sizes.ts";
import { spaceParts } from "../../../client/display/space.ts";
import { DepositoProblem, type FolderUsage, type SpaceReport } from "../../../client/index.ts";
import { spaceOf } from "../../../client/operations/lists.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { toFolderPrefix } from "../../options/common-options.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { emptyPrefixError } from "../../stored-files/list-prefix.ts";

interface DuOptions extends CommonOptions {
  readonly all?: boolean;
}

type Row = Omit<FolderUsage, "modifiedAt">;

export function addDu(program: Command): void {
  clusterCommand(
    program
      .command("du [folder]")
      .summary("show what uses the space")
      .description(
        "Shows the count and size of each folder's current files, also with their replicas. The table ends with the total.\n" +
          "Adds the earlier versions, the trash among them, and the unfinished uploads. " +
          "Those are counted only for whole buckets.\n" +
          "Without a folder, also shows how much of the client's quota is used. The cluster's administrators " +
          "then also see what else the disks hold.",
      )
      .option("--all", "add those figures to --json too, and fail if they are not available"),
    { "--all": "always" },
  ).run((session, folder: string | undefined, options: DuOptions) => du(session, folder ?? "/", options));
}

async function du(session: Session, typedFolder: string, { all = false }: DuOptions): Promise<void> {
  const { output, signal } = session;
  const prefix = /^\.\/?$/.test(typedFolder) ? "" : toFolderPrefix(typedFolder);
  const space = await readSpace(session, prefix, all);
  const { folders, ...totals } = await session.client().usage({ prefix, delimiter: "/", signal });
  if (totals.isPartial === true) session.reportPartial(prefix, totals);
  if (totals.files === 0 && prefix !== "" && !space?.folders.length) throw emptyPrefixError(session, prefix);
  const account = prefix === "" ? await session.client().account({ signal }) : undefined;
  const { quotaBytes, versionBytes } = account ?? {};
  for (const folder of output.isJson ? folders : []) output.result(folder, "");
  const { locale } = output.texts;
  const lines = await tableOf(session, folders, { prefix, ...totals }, prefix === "" ? space?.folders : undefined);
  if (space !== undefined) lines.push("", ...summaryOf(session, space));
  // Use the account's figure, because unfinished uploads also count towards the quota.
  if (account !== undefined && typeof quotaBytes === "number") {
    const used = output.texts.quotaUsed(
      sizeText(account.bytes + (versionBytes ?? 0), locale),
      sizeText(quotaBytes, locale),
    );
    lines.push(versionBytes ? `${used}, ${output.texts.usedByS3Versions(sizeText(versionBytes, locale))}` : used);
  }
  output.result({ prefix, ...totals, quotaBytes, versionBytes, space }, lines);
}

/** Undefined if only current files are shown. */
async function readSpace(session: Session, prefix: string, isRequested: boolean): Promise<SpaceReport | undefined> {
  const { output, signal } = session;
  const isSubfolder = prefix.slice(0, -1).includes("/");
  if (isRequested && isSubfolder)
    throw new CommandError("usage", output.texts.buckets.allNeedsBucket, "deposito du --all");
  if (!isRequested && (isSubfolder || output.isJson)) return undefined;
  try {
    const space = await spaceOf(session.client(), prefix, { signal });
    if (prefix === "") return space;
    const { folders } = space;
    return { folders, isCounted: space.isCounted, ...(folders.length === 0 && space.isPartial && { isPartial: true }) };
  } catch (error) {
    const isUnavailable = error instanceof DepositoProblem && error.slug === "forbidden";
    if (isRequested || !isUnavailable) throw error;
    return undefined;
  }
}

async function tableOf(
  { output }: Session,
  listed: readonly Row[],
  total: Row,
  stored: SpaceReport["folders"] = [],
): Promise<string[]> {
  const { columns, fields, locale, buckets } = output.texts;
  const kinds = stored.length === 0 ? [] : (["earlier", "uploads"] as const);
  const byName = new Map(stored.map((each) => [each.folder, each]));
  const names = new Set(["", ...listed.map(({ prefix }) => prefix)]);
  const emptied = stored
    .filter(({ folder }) => !names.has(folder))
    .map(({ folder }): Row => ({ prefix: folder, files: 0, bytes: 0, replicaBytes: 0 }));
  const cells = [...listed, ...emptied, total].map(({ prefix, files, bytes, replicaBytes }) => [
    files,
    sizeText(bytes, locale),
    sizeText(replicaBytes, locale),
    ...kinds.map((kind) => {
      const size =
        prefix === "" ? stored.reduce((sum, each) => sum + each[kind].bytes, 0) : byName.get(prefix)?.[kind].bytes;
      return size === undefined ? "-" : sizeText(size, locale);
    }),
    prefix === "" ? "." : prefix,
  ]);
  const titles = kinds.map((kind) => buckets.space[kind].toLowerCase());
  return [
    ...(await output.table([columns.files, fields.size, columns.withReplicas, ...titles, columns.folder], cells)),
  ];
}

function summaryOf({ output }: Session, space: SpaceReport): readonly string[] {
  const { locale, buckets } = output.texts;
  if (!space.isCounted) return [buckets.space.uncounted];
  const lines = spaceParts(space).map(([name, bytes]) => {
    const size = (bytes < 0 ? "-" : "") + sizeText(Math.abs(bytes), locale);
    return `${size.padStart(10)}  ${buckets.space[name]}`;
  });
  const unmeasured = space.disks?.unmeasuredNodes ?? [];
  return unmeasured.length === 0 ? lines : [...lines, buckets.space.unmeasured(unmeasured.join(", "))];
}
