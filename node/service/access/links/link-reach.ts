/**
 * Finds links by their folders, and ends the links when those folders are removed. A link names only a prefix, so a
 * link that stayed would open whatever gets that name next.
 */

import type { ClientId } from "../../../base/ids.ts";
import { refusalError } from "../../../catalog/commands/refusal-error.ts";
import { isLink, type LinkKey, publicIdOf } from "../../../catalog/tables/access-keys.ts";
import type { ServiceOptions } from "../../options.ts";
import type { Grant } from "../../request/grant.ts";
import { proposeAudited } from "../../request/propose.ts";
import { AccessLists, type ListingOptions } from "../lists.ts";

export type LinkOptions = ListingOptions & Pick<ServiceOptions, "clock">;

/** The unexpired links of all makers whose folder contains `prefix` or lies under it. Checks no rights. */
export async function linksAround(
  options: LinkOptions,
  clientId: ClientId,
  prefix: string,
): Promise<readonly LinkKey[]> {
  const nowMs = options.clock.wallMs();
  const links: LinkKey[] = [];
  for await (const key of new AccessLists(options, clientId).keys("links")) {
    if (!isLink(key) || key.endsAt <= nowMs) continue;
    if (key.link.folder.startsWith(prefix) || prefix.startsWith(key.link.folder)) links.push(key);
  }
  return links;
}

/** Those of `linksAround` whose folder is `prefix` or lies under it. */
export async function linksUnder(
  options: LinkOptions,
  clientId: ClientId,
  prefix: string,
): Promise<readonly LinkKey[]> {
  return (await linksAround(options, clientId, prefix)).filter(({ link }) => link.folder.startsWith(prefix));
}

/** Ends the links of all makers under `prefix`. The caller has checked that the grant may remove that folder. */
export async function endLinksUnder(options: LinkOptions, grant: Grant, prefix: string): Promise<void> {
  await endLinks(options, grant, await linksUnder(options, grant.clientId, prefix));
}

/**
 * Removes the links, whoever made them. The caller must have checked the grant's rights. The commands carry no
 * credentials, because the log would let a restricted key remove only its own links.
 */
export async function endLinks(
  { replication }: LinkOptions,
  { onChange }: Grant,
  links: readonly LinkKey[],
): Promise<void> {
  for (const link of links) {
    const outcome = await proposeAudited(
      onChange && ((made, isCertain) => onChange({ ...made, keyId: publicIdOf(link) }, isCertain)),
      replication,
      { type: "remove-key", clientId: link.clientId, keyId: link.keyId },
    );
    if (outcome.type === "refused") throw refusalError(outcome);
  }
}
