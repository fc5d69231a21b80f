/**
 * Reads what is stored in a directory of `deposito server`. Commands that run beside a server import this file, so it
 * loads none of the node's heavy modules.
 */

import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { z } from "zod";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { baseUrlOf } from "../../base/addresses.ts";
import type { RepeatListener } from "../../config/repeated-settings.ts";
import { readEnvironmentFile, readJsonFile } from "../../config/settings-file.ts";
import { readOnlyMessage } from "../../storage/disk/disk-errors.ts";
import { refusal } from "../refusal.ts";
import type { Variables } from "../settings/variables.ts";
import { type ServerLayout, serverLayout } from "./server-layout.ts";
import { bytesIfDamaged, isMovedToEnvironment } from "./spare-files.ts";

export { type ServerLayout, serverLayout } from "./server-layout.ts";

export const removedPrefix = "removed-";

/** The small entries of the layout, and what a crash leaves of them. A disk that is mounted at `.deposito` may have others. */
export const smallStateEntry =
  /^(?:(?:secrets\.env|last-start\.json|join-attempt|new-buckets)|(?:secrets\.env|last-start\.json|server\.json)\.\w+\.partial)$/;

const address = z.object({ host: z.string(), port: z.int() });

// Loose, so that rewriting the file keeps the fields of a later release.
const manifestSchema = z.looseObject({
  cluster: z.string(),
  nodeId: z.string(),
  machine: z.string(),
  zone: z.string().optional(),
  /** What the cluster had for this node in the backup that was restored. It overrides `machine` and `zone`. */
  restoredAs: z.object({ machine: z.string(), zone: z.string() }).optional(),
  /** True from a first start on an empty directory until its store exists. Releases before 0.6 omit it. */
  mayFound: z.boolean().optional(),
  /** Set by `--separate`, until the next restore. */
  isSeparate: z.boolean().optional(),
  /** When this machine founded its cluster on an empty directory. Absent after `--separate`. */
  foundedAtMs: z.int().optional(),
  /** Set once another cluster has shown that its member belongs here (`MemberNotice`). The server then does not start. */
  formerMember: z.object({ cluster: z.string(), node: z.string(), hasMajority: z.boolean() }).optional(),
  /** The id of an unused invitation that a start has refused. Its expiry must not let a clone in. */
  refusedInvitation: z.string().optional(),
  /** The removed node whose data has yet to be put aside (`peer-list/rejoin.ts`). */
  removedNodeId: z.string().optional(),
  /** The last `--advertise`. */
  advertise: z.string().optional(),
  peerPort: z.int(),
  /** Set from the creation of a cluster until its root key has been chosen or shown. */
  needsRootKey: z.boolean().default(false),
  /** The members that this node asks to add it. Absent if it founded the cluster. A list of peers gives no ids. */
  joined: z.array(z.object({ id: z.string().optional(), peer: address })).optional(),
  /** The cluster id in the invitation with which this machine joined. */
  joinedClusterId: z.string().optional(),
  /** The cluster's settings when this machine joined. `--config` overrides them. */
  inherited: z.record(z.string(), z.unknown()).optional(),
  /** Set if the directory belongs to `deposito lend`. `url` is the bucket's, as of the latest start. */
  lent: z.object({ quotaBytes: z.int().min(1), url: z.string() }).optional(),
  /** Set from the first write of an import. */
  minioImport: z
    .object({
      /** Of MinIO's content. */
      digest: z.string(),
      /** Set once all versions are stored: the kinds of problems that were skipped. */
      copiedWithout: z.array(z.string()).optional(),
      isFinished: z.boolean(),
      /** This disk's `minioStamp` at the last comparison. */
      stamp: z.string().optional(),
    })
    .optional(),
  /** The machine's other disks. */
  disks: z.array(z.object({ nodeId: z.string(), path: z.string(), peerPort: z.int() })).default([]),
});

/** What is chosen at the first start and remembered. */
export type ServerManifest = z.infer<typeof manifestSchema>;

const lastStartSchema = z.object({
  api: address,
  s3: address,
  /** The advertised peer address, and the machine's own address. They show that a directory has moved or was copied. */
  peer: address.optional(),
  ownHost: z.string().optional(),
  /** The peer address before those two changed. Kept until a start has looked for an original there. */
  formerPeer: address.optional(),
  certificate: z.string().optional(),
  /** Set for a while after the first start without TLS: the former certificate, and the time of that start. */
  lostTls: z.object({ certificate: z.string(), atMs: z.int() }).optional(),
});

/** Where this machine reaches the server, as of its latest start, and the path of its certificate if it uses TLS. */
export type LastStart = z.infer<typeof lastStartSchema>;

export interface ServerDirectory {
  readonly layout: ServerLayout;
  readonly manifest: ServerManifest;
  /** The contents of `secrets.env`. The environment takes precedence over them. */
  readonly secrets: Variables;
}

/**
 * Returns undefined if the directory is blank or does not exist. `supplied` has the secrets of a start's environment.
 * @throws {DepositoError} `config-invalid`
 */
export function findServerDirectory(directory: string, supplied: Variables = {}): ServerDirectory | undefined {
  const layout = serverLayout(directory);
  const manifest = readStored(layout, layout.manifest, manifestSchema);
  return manifest && { layout, manifest, secrets: readSecrets(layout, supplied) };
}

/** A blank directory may have secrets too, after a restore or an interrupted first start. */
export function readSecrets(layout: ServerLayout, supplied: Variables = {}, onRepeat?: RepeatListener): Variables {
  return exists(layout, layout.secrets) && !isMovedToEnvironment(layout.secrets, supplied)
    ? readEnvironmentFile(layout.secrets, onRepeat, bytesIfDamaged(layout.secrets))
    : {};
}

/** A server as a command on the same machine sees it. */
export interface LocalServer extends ServerDirectory {
  readonly lastStart: LastStart;
  readonly apiUrl: string;
  readonly s3Url: string;
}

/** @throws {DepositoError} `config-invalid` if no server has started on the directory. */
export function readServerDirectory(directory: string): LocalServer {
  const found = findServerDirectory(directory);
  const lastStart = found && findLastStart(found.layout);
  if (found === undefined || lastStart === undefined)
    throw refusal(`no server has started on ${resolve(directory)}: name the directory that deposito server was given`);
  const scheme = { isSecure: lastStart.certificate !== undefined };
  return { ...found, lastStart, apiUrl: baseUrlOf(lastStart.api, scheme), s3Url: baseUrlOf(lastStart.s3, scheme) };
}

/** @throws {DepositoError} `config-invalid` */
export function findLastStart(layout: ServerLayout): LastStart | undefined {
  return readStored(layout, layout.lastStart, lastStartSchema);
}

function readStored<T>(layout: ServerLayout, path: string, schema: z.ZodType<T>): T | undefined {
  if (!exists(layout, path)) return undefined;
  const { data, error } = schema.safeParse(readJsonFile(path, undefined, bytesIfDamaged(path)));
  if (error === undefined) return data;
  throw refusal(
    `${path} is damaged at ${error.issues[0]?.path.join(".") || "its top level"}: correct it, or put back a copy`,
  );
}

/** Unlike `existsSync`, does not take a file that cannot be reached for a missing one. */
function exists(layout: ServerLayout, path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    throw explainAccessError(layout, error);
  }
}

/** Turns a failed system call on a server directory into advice. Returns any other error unchanged. */
export function explainAccessError({ root, state }: ServerLayout, error: unknown): unknown {
  const { code } = error as NodeJS.ErrnoException;
  const user = `${process.getuid?.()}:${process.getgid?.()}`;
  // Recursive only in a server's own directory, because a mistyped path may hold anything.
  const command = `${existsSync(root) ? "" : `sudo mkdir -p ${shellQuote(root)} && `}sudo chown ${existsSync(state) ? "-R " : ""}${user}`;
  if (code === "EACCES" || code === "EPERM")
    return refusal(
      `user ${user} may not write to ${root}: run ${command} ${shellQuote(root)}. In a container, run that ` +
        "on the host for the mounted folder, or set user: in the compose file to the folder's owner",
      error,
    );
  if (code === "EROFS") return refusal(readOnlyMessage(root), error);
  if (code === "ENOTDIR") return refusal(`${root} is not a directory: name a directory for the data`, error);
  return error;
}
