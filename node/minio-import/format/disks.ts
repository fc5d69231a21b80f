/** Arranges directories into MinIO's erasure sets, as each one's `.minio.sys/format.json` describes them. */

import { join, resolve } from "node:path";
import { z } from "zod";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { parseJson } from "../../base/json.ts";
import { minioFolder } from "../../server/directory/minio-state.ts";
import { refusal } from "../../server/refusal.ts";
import { type ReportProblem, UnreadableError } from "../problems.ts";
import { arrangeBareDisks } from "./bare-buckets.ts";
import { asUnreadable, linkError, readBytes, statOf } from "./files.ts";
import { type ErasureSet, isReadable } from "./quorum.ts";

/** MinIO keeps its settings as the objects of this bucket. */
export const systemBucket = minioFolder;

const maxFormatBytes = 1024 * 1024;
export const mirrorAdvice =
  "Start deposito on empty volumes beside the running MinIO, name both with mc alias set, and copy the objects with " +
  'mc mirror --preserve minio deposito ("Copy the buckets" in docs/reference/from-minio.md).';

const formatSchema = z.object({
  version: z.literal("1"),
  format: z.enum(["xl", "xl-single"]),
  id: z.string(),
  xl: z
    .object({ version: z.literal("3"), this: z.string(), sets: z.array(z.array(z.string()).min(1).max(16)) })
    .refine((xl) => xl.sets.flat().filter((id) => id === xl.this).length === 1),
});
type Format = z.infer<typeof formatSchema>;

/** Warns of what is missing. @throws {DepositoError} a refusal, unless the directories are enough disks of one pool */
export async function findSets(directories: readonly string[], report: ReportProblem): Promise<ErasureSet[]> {
  const found = new Map<string, string>();
  const faults = new Map<string, string>();
  let first: { readonly directory: string; readonly format: Format } | undefined;
  for (const directory of directories) {
    const format = await readFormat(directory).catch(asUnreadable);
    if (format instanceof UnreadableError) faults.set(directory, format.message);
    if (format === undefined || format instanceof UnreadableError) continue;
    first ??= { directory, format };
    const twin = found.get(format.xl.this);
    const both = `${shellQuote(twin ?? first.directory)} and ${shellQuote(directory)}`;
    if (format.id !== first.format.id)
      throw refusal(`${both} belong to different MinIO deployments. Import each one with a server of its own.`);
    if (JSON.stringify(format.xl.sets) !== JSON.stringify(first.format.xl.sets)) throw severalPools();
    if (twin !== undefined) throw refusal(`${both} hold the same MinIO disk. Name only the one that MinIO used.`);
    found.set(format.xl.this, directory);
  }
  if (first === undefined) return await withoutFormat(directories, [...faults.values()], report);
  const sets = first.format.xl.sets.map((set) => set.map((id) => found.get(id)));
  const others = directories.filter((directory) => !sets.flat().includes(directory));
  const causes = others.map((directory) => faults.get(directory) ?? `${directory} holds none of MinIO's disks`);
  const count = `This MinIO has ${sets.flat().length} disks, and only ${found.size} of them are here`;
  // MinIO itself can read nothing with fewer, so there is nothing that a flag could accept.
  if (!sets.every(isReadable))
    throw refusal(
      `${[count, ...causes].join("; ")}. Name all directories. Each set needs half of its disks. If the others are on ` +
        `other machines, the data cannot be imported. ${mirrorAdvice}`,
    );
  if (found.size < sets.flat().length)
    report({
      kind: "warning",
      subject: "disks",
      reason: `${[count, ...causes].join("; ")}. Parity stands in for the rest`,
    });
  return sets;
}

async function withoutFormat(
  directories: readonly string[],
  faults: readonly string[],
  report: ReportProblem,
): Promise<ErasureSet[]> {
  if (faults.length > 0)
    throw refusal(
      `${faults.join("; ")}. Restore it from a backup. If MinIO still starts on these files, start deposito on ` +
        "another directory, and copy the objects with mc mirror.",
    );
  // A copy or a removal that has stopped halfway may have left a user without the policy that limits it.
  const folders = await Promise.all(directories.map((directory) => statOf(join(directory, systemBucket))));
  const sets = folders.some(Boolean) ? undefined : await arrangeBareDisks(directories);
  if (sets === undefined)
    throw refusal(
      `There is no ${systemBucket}/format.json in ${directories.map(shellQuote).join(", ")}, so MinIO's data cannot ` +
        `be read. Restore that file. To import only the objects, or if MinIO never finished its first start, ` +
        `move ${systemBucket} away.`,
    );
  const reason =
    "it is missing, so there are no users, policies or bucket settings to import, and every bucket becomes private. " +
    "If you have that folder, put it beside the buckets before the import";
  report({ kind: "warning", subject: systemBucket, reason });
  return sets;
}

export function severalPools(): Error {
  return refusal(`This MinIO has several server pools, which deposito cannot import. ${mirrorAdvice}`);
}

/** Undefined for a blank disk. @throws {UnreadableError} */
async function readFormat(directory: string): Promise<Format | undefined> {
  const folder = join(directory, systemBucket);
  const path = join(folder, "format.json");
  if ((await statOf(folder))?.isSymbolicLink()) throw linkError(folder);
  const file = await readBytes(path, maxFormatBytes);
  if (file === undefined) return undefined;
  const json = parseJson(file.toString());
  if (z.object({ format: z.literal("fs") }).safeParse(json).success) throw plainFilesRefusal(directory);
  const format = formatSchema.safeParse(json).data;
  if (format === undefined)
    throw new UnreadableError("damaged", `${path} is damaged, or describes a format that deposito does not know`);
  return format;
}

function plainFilesRefusal(directory: string): Error {
  const root = resolve(directory);
  // The pattern leaves out .minio.sys. The loop stops at the first failure, and the subshell keeps the reader's folder.
  const copy = `(cd ${shellQuote(root)} && for b in */; do [ "$b" = lost+found/ ] || { deposito mb "\${b%/}" && deposito sync "./$b" "$b"; } || exit; done)`;
  return refusal(
    `${shellQuote(directory)} has MinIO's old fs format, which deposito does not import. Its objects are plain files. ` +
      `Start a server on another directory with \`deposito server ${shellQuote(`${root}-deposito`)}\`, log in with ` +
      `\`deposito login --user ROOT_USER\`, and copy the files with \`${copy}\`. The copy loses the headers and tags ` +
      "in MinIO's fs.json files, the users and the bucket settings.",
  );
}
