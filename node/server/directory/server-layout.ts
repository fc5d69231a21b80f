/**
 * The layout of a directory of `deposito server`.
 *
 *   DIR/.deposito/server.json      `ServerManifest`. Written after the secrets, and before the data.
 *   DIR/.deposito/secrets.env      DEPOSITO_SECRET and DEPOSITO_ADMIN_TOKEN, unless the environment gave them;
 *                                  in a lent directory, also the borrower's key
 *   DIR/.deposito/root-key.env     a generated root key that no terminal could show; the server never reads it
 *   DIR/.deposito/last-start.json  `LastStart`
 *   DIR/.deposito/join-attempt     lets this directory redeem its invitation again (`join/join-with-token.ts`)
 *   DIR/.deposito/lock/            held by the process that uses the directory; has the spares (`spare-files.ts`)
 *   DIR/.deposito/new-buckets/     empty folders that root has moved here (`bucket-folders.ts`)
 *   DIR/.deposito/removed-ID/      the data directory of an earlier node (`peer-list/rejoin.ts`)
 *   DIR/.deposito/data/            the node's data directory
 *   DIR/.deposito-mounted          says that `.deposito` is on another disk (`mounted-state.ts`)
 *   DIR/<name>/                    an empty folder that asks for a bucket
 */

import { join, resolve } from "node:path";

export const stateFolder = ".deposito";

export type ServerLayout = Readonly<
  Record<"root" | "state" | "manifest" | "secrets" | "rootKey" | "lastStart" | "lock" | "data" | "mountNote", string>
>;

/** Returns absolute paths. */
export function serverLayout(directory: string): ServerLayout {
  const root = resolve(directory);
  const state = join(root, stateFolder);
  return {
    root,
    state,
    manifest: join(state, "server.json"),
    secrets: join(state, "secrets.env"),
    rootKey: join(state, "root-key.env"),
    lastStart: join(state, "last-start.json"),
    lock: join(state, "lock"),
    data: join(state, "data"),
    mountNote: `${state}-mounted`,
  };
}
