/**
 * The names of the objects under a remote's prefix. None of them says anything about a file.
 *
 *   owner             which cluster may write and delete here, and the master keys (`owner.ts`)
 *   key-chain         after two rotations: each master key under the next one (`key-chain.ts`)
 *   marks/<mark>      which of a cluster and its copies that is, and whether another objects (`marks.ts`)
 *   newest-point      on a standby: its newest recovery point, in plain text for the lender (`newest-point.ts`)
 *   reserve/<random>  random bytes that keep room for a backup
 *   data/<objectId>   sealed blobs, back to back (`format/sealed-blob.ts`), or a sealed run of rows
 *   backups/<id>      a sealed backup of the catalog, which lists its runs (`format/sealed-stream.ts`)
 */

import { DepositoError } from "../base/errors.ts";
import type { ObjectPage, RemoteStore } from "./types.ts";

export const ownerKey = "owner";
export const keyChainKey = "key-chain";
export const newestPointKey = "newest-point";
export const dataPrefix = "data/";
export const backupsPrefix = "backups/";
export const marksPrefix = "marks/";
export const reservePrefix = "reserve/";

export function dataKey(objectId: string): string {
  return dataPrefix + objectId;
}

/** @throws the errors of `RemoteStore` */
export async function isAbsent(store: RemoteStore, key: string, signal: AbortSignal): Promise<boolean> {
  return (await store.list(key, undefined, signal)).objects.length === 0;
}

/**
 * Lists the objects under `prefix`, page by page.
 * @throws {DepositoError} `remote-damaged` after `maxPages`, because a hostile store can invent keys forever.
 */
export async function* listObjects(
  store: RemoteStore,
  prefix: string,
  signal: AbortSignal,
  maxPages = 100_000,
  startAfter?: string,
): AsyncGenerator<ObjectPage["objects"]> {
  let after = startAfter;
  for (let pages = 0; pages < maxPages; pages++) {
    const { objects, isTruncated } = await store.list(prefix, after, signal);
    yield objects;
    if (!isTruncated) return;
    after = objects.at(-1)?.key;
  }
  throw new DepositoError("remote-damaged", `the remote's listing of ${prefix} did not end after ${maxPages} pages`);
}
