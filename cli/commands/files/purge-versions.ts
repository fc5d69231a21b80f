/** `deposito purge`: permanently deletes the noncurrent versions or the unfinished uploads in a folder, and keeps its files. */

import type { Command } from "commander";
import { sizeText } from "../../../client/display/sizes.ts";
import type { FileVersion } from "../../../client/index.ts";
import type { PartialMark } from "../../../client/wire.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { parseFolder } from "../../options/right-options.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { isForbidden, unlessNotFound } from "../../stored-files/resolve-name.ts";
import { AdaptiveConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";

interface PurgeOptions extends CommonOptions {
  readonly leftBehind?: boolean;
  readonly uploads?: boolean;
}

export function addPurge(program: Command): void {
  clusterCommand(
    program
      .command("purge")
      .argument("<folder>", "the folder, or / for all files", parseFolder)
      .summary("delete earlier versions or unfinished uploads")
      .description(
        "Permanently deletes the trash and the earlier versions in a folder. Current files and locked versions stay.",
      )
      .option("--left-behind", "only the versions of files that were moved, renamed or deleted")
      .option("--uploads", "abort the unfinished S3 uploads instead, including running ones; versions stay")
      .option("-f, --force", "skip the confirmation"),
    { "--left-behind": "always", "--uploads": { conflicts: ["--left-behind"] }, "--force": "always" },
  ).run((session, prefix: string, options: PurgeOptions) =>
    options.uploads ? abortUploads(session, prefix) : purge(session, prefix, options),
  );
}

/** An upload that begins or gets a part after the count stays. */
async function abortUploads(session: Session, prefix: string): Promise<void> {
  const { output, signal } = session;
  const texts = output.texts.users.leftBehind;
  const { space } = session.client();
  const folder = prefix || "/";
  const plan = await space.plan({ kind: "uploads", prefix, all: prefix === "" || undefined }, { signal });
  const effect = texts.abortCount(folder, plan.count, sizeText(plan.bytes, output.texts.locale));
  if (plan.count > 0) await requireConsent(session, [effect]);
  const { count, bytes, newer } = plan.count > 0 ? await space.free(plan, { signal }) : plan;
  output.result({ folder: prefix, uploads: count, bytes, newer }, texts.aborted(folder, count));
  if (newer > 0) throw new CommandError("conflict", texts.newerUploads(newer), texts.newerUploadsHint);
}

async function purge(session: Session, prefix: string, { leftBehind }: PurgeOptions): Promise<void> {
  const { output, signal } = session;
  const texts = output.texts.users.leftBehind;
  const { versions } = session.client();
  const folder = prefix || "/";
  // Only the versions that are counted here are deleted, whatever enters the trash during the confirmation.
  const chosen: Pick<FileVersion, "name" | "version">[] = [];
  const onPartial = (mark: PartialMark) => session.reportPartial(prefix, mark, { deletes: true });
  for await (const { name, version } of versions.list({ prefix, leftBehind, signal, onPartial }))
    chosen.push({ name, version });
  if (chosen.length > 0) await requireConsent(session, [texts.purgeCount(folder, chosen.length)]);
  let deleted = 0;
  await inParallel(chosen, new AdaptiveConcurrency(), ({ name, version }) =>
    session.attempt(name, async () => {
      try {
        await unlessNotFound(versions.remove(name, { version, signal }));
        deleted += 1;
      } catch (error) {
        // Thrown, the refusal of one locked version would stop the whole command.
        if (!isForbidden(error)) throw error;
        session.fail(error, name);
      }
    }),
  );
  output.result({ folder: prefix, versions: deleted }, texts.purged(folder, deleted));
}
