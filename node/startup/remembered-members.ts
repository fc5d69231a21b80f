/**
 * Remembers, across restarts, the members that the configuration does not list at their present address. Such members
 * joined or moved after this node's configuration was written, or this node joined them. This node's own address is
 * remembered too, if it differs from the one in the roster.
 */

import { formatAddress } from "../base/addresses.ts";
import type { Address } from "../catalog/model/types.ts";
import { advertisedAddress } from "../config/port-settings.ts";
import type { MemberDirectory } from "../consensus/membership/member-directory.ts";
import type { ReplicatedCatalog } from "../consensus/replicated-catalog.ts";
import { type MemberAddress, readMemberAddresses, writeMemberAddresses } from "../storage/member-addresses-file.ts";
import type { NodeContext } from "./node-context.ts";

export class RememberedMembers {
  readonly #context: NodeContext;
  #saved: readonly MemberAddress[];

  private constructor(context: NodeContext, saved: readonly MemberAddress[]) {
    this.#context = context;
    this.#saved = saved;
  }

  static async open(context: NodeContext): Promise<RememberedMembers> {
    return new RememberedMembers(context, await readMemberAddresses(fileOf(context)));
  }

  /** The other members' addresses that are on disk. */
  addresses(): readonly MemberAddress[] {
    return this.#saved.filter(({ id }) => id !== this.#context.nodeId);
  }

  /** Where this node last took part in its cluster; undefined if that is its address in the roster. */
  get own(): Address | undefined {
    return this.#saved.find(({ id }) => id === this.#context.nodeId)?.peer;
  }

  /** Saves the members' addresses if they have changed. Calls must not overlap. @throws the disk's error */
  save(members: readonly MemberAddress[]): Promise<void> {
    return this.saveMove(this.own, members);
  }

  /** Like `save`, and replaces `own` in the same write. */
  async saveMove(own: Address | undefined, members: readonly MemberAddress[]): Promise<void> {
    const { config, nodeConfig } = this.#context;
    const isListed = (member: MemberAddress) =>
      config.nodes.some(
        ({ id, peer }) => id === member.id && formatAddress(advertisedAddress(peer)) === formatAddress(member.peer),
      );
    const unlisted = members
      .filter((member) => member.id !== nodeConfig.id && !isListed(member))
      .concat(own === undefined ? [] : [{ id: nodeConfig.id, peer: own }])
      .map(({ id, peer: { host, port } }) => ({ id, peer: { host, port } }));
    if (JSON.stringify(unlisted) === JSON.stringify(this.#saved)) return;
    await writeMemberAddresses(fileOf(this.#context), unlisted);
    this.#saved = unlisted;
  }

  /** Saves the catalog's members now and after each change or move, until the node shuts down. */
  follow(cluster: Pick<ReplicatedCatalog, "members" | "onClusterChange">, directory: MemberDirectory): void {
    const { logger, resources } = this.#context;
    let saving = Promise.resolve();
    const saveAgain = (): void => {
      const members = cluster.members();
      saving = saving
        .then(() => this.save(members.map((member) => directory.withLastKnownAddress(member))))
        .catch((error: unknown) => logger.warn({ error: String(error) }, "could not save the members' addresses"));
    };
    resources.defer(() => saving);
    resources.defer(cluster.onClusterChange(saveAgain));
    resources.defer(directory.onMove(saveAgain));
    saveAgain();
  }
}

function fileOf({ nodeConfig, environment, logger, repairs }: NodeContext) {
  return { dataDir: nodeConfig.dataDir, disk: environment.disk, logger, repairs };
}
