/**
 * Finds what stays with a bucket's name when its files move: the rights on it, and its quota. It reads the lists that
 * the caller may read anyway, so it reveals nothing more. A refusal must not stop the move.
 */

import { isBucketName } from "../base/bucket-names.ts";
import { allows, presetActions, type Right } from "../base/rights.ts";
import type { Abortable } from "../connection/connection.ts";
import type { DepositoClient } from "../deposito-client.ts";
import { DepositoProblem } from "../errors.ts";
import type { ClientKey } from "../wire.ts";
import { keyList, type List, policyList, userList } from "./lists.ts";

export const holderKinds = ["users", "groups", "keys", "policies"] as const;
export type HolderKind = (typeof holderKinds)[number];

interface Holder {
  readonly name: string;
  readonly rights: readonly Right[];
}

export interface RightHolders extends Readonly<Record<HolderKind, readonly Holder[]>> {
  /** Why holders may be missing: the caller may not list them or the node cannot, or a list is too long. */
  readonly gap: "hidden" | "tooMany" | undefined;
}

export interface MovedBucket {
  /** Without its `/`. */
  readonly name: string;
  readonly quotaBytes: number | undefined;
}

/** Keeps the wait before a move short, however many users there are. */
const maxPages = 3;

/** Whether the name, which ends with `/` for a folder, is that of a bucket. */
export function isBucketFolder(name: string): boolean {
  return name.endsWith("/") && isBucketName(name.slice(0, -1));
}

/** Undefined if `folder` is no bucket. */
export async function readMovedBucket(
  client: DepositoClient,
  folder: string,
  options: Abortable = {},
): Promise<MovedBucket | undefined> {
  if (!isBucketFolder(folder)) return undefined;
  const name = folder.slice(0, -1);
  try {
    return { name, quotaBytes: (await client.bucket(name, options)).quotaBytes ?? undefined };
  } catch (error) {
    if (!(error instanceof DepositoProblem)) throw error;
    return error.slug === "bucket-not-found" ? undefined : { name, quotaBytes: undefined };
  }
}

export async function readRightHolders(client: DepositoClient, { signal }: Abortable = {}): Promise<RightHolders> {
  let gap: RightHolders["gap"];
  const read = async <Entry>(list: List<Entry>): Promise<readonly Entry[]> => {
    const all: Entry[] = [];
    let after: string | undefined;
    try {
      for (let page = 0; page < maxPages; page++) {
        const { entries, next } = await list({ after, limit: 1000, signal });
        for (const entry of entries) all.push(entry);
        if (next === undefined) return all;
        after = next;
      }
      gap ??= "tooMany";
    } catch (error) {
      if (!(error instanceof DepositoProblem)) throw error;
      gap = "hidden";
    }
    return all;
  };
  const [users, keys, policies] = await Promise.all([
    read(userList(client)),
    read(keyList(client)),
    read(policyList(client)),
  ]);
  if (policies.some(({ hasMoreHolders }) => hasMoreHolders)) gap ??= "tooMany";
  const attached = policies.flatMap(({ groups, rights }) => groups.map((name) => ({ name, rights })));
  return {
    users: users.map(({ name, person, rights, effectiveRights }) => ({
      name: person?.displayName ?? name,
      rights: [...rights, ...effectiveRights],
    })),
    groups: Array.from(
      Map.groupBy(attached, ({ name }) => name),
      ([name, each]) => ({ name, rights: each.flatMap(({ rights }) => rights) }),
    ),
    keys: keys.map((key) => ({ name: key.keyId, rights: rightsOfKey(key) })),
    policies,
    gap,
  };
}

function rightsOfKey({ rights, can, folder, folders = [folder] }: ClientKey): readonly Right[] {
  return rights ?? folders.map((prefix) => ({ prefix, actions: presetActions[can] }));
}

/** The names of the holders that may do something in the folder `from` that they may not do at its new name `to`. */
export function losingRights(holders: readonly Holder[], from: string, to: string): readonly string[] {
  const loses = ({ rights }: Holder) =>
    rights.some(
      ({ prefix, actions }) =>
        (prefix.startsWith(from) || from.startsWith(prefix)) &&
        actions.some((action) => !allows(rights, action, to + prefix.slice(from.length))),
    );
  return holders.filter(loses).map(({ name }) => name);
}
