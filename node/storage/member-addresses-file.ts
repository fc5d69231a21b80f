/**
 * Keeps the peer addresses that the configuration does not list, in the file `members`. There is no other way to find a
 * member that has moved, or any without a usable catalog.
 */

import { z } from "zod";
import { idSchema } from "../base/id-schema.ts";
import { type NodeId, parseNodeId } from "../base/ids.ts";
import type { Address } from "../catalog/model/types.ts";
import type { StateFileOptions } from "./disk/checked-json-file.ts";
import { readDispensable, writeCheckedJson } from "./disk/checked-json-file.ts";
import { layoutOf } from "./disk/layout.ts";

export interface MemberAddress {
  readonly id: NodeId;
  readonly peer: Address;
}

const schema = z.array(z.object({ id: idSchema(parseNodeId), peer: z.object({ host: z.string(), port: z.int() }) }));

/** Returns the saved addresses. A missing or damaged file yields none: the catalog's member list replaces it. */
export async function readMemberAddresses(options: StateFileOptions): Promise<readonly MemberAddress[]> {
  const { dataDir, logger } = options;
  const path = layoutOf(dataDir).members;
  try {
    return (await readDispensable(options, path, schema)) ?? [];
  } catch (error) {
    logger.warn({ path, error: String(error) }, "the file with the members' addresses is damaged or cannot be read");
    return [];
  }
}

/** Replaces the file atomically and durably. @throws the disk's error */
export function writeMemberAddresses(
  { dataDir, disk }: StateFileOptions,
  addresses: readonly MemberAddress[],
): Promise<void> {
  return writeCheckedJson(disk, layoutOf(dataDir).members, addresses);
}
