/** Stores many tenants quickly, without the cost of hashing passwords. */

import { type ClientId, newClientId } from "../../node/base/ids.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import type { Command } from "../../node/catalog/commands/command-types.ts";
import type { KeyName } from "../../node/catalog/model/key-names.ts";
import type { Replication } from "../../node/consensus/types.ts";
import { documentAllowing } from "../../node/service/access/policies.ts";
import { hashSecret } from "../../node/service/request/grant.ts";

/** Each number gets a policy, a group and a user of the name `tenant-N`, and the service account `job-N`. */
export async function addTenants(
  replication: Pick<Replication, "propose">,
  clientId: ClientId,
  numbers: readonly number[],
): Promise<void> {
  const outcomes = await Promise.all(
    numbers.flatMap((number) => commandsOf(clientId, number)).map((command) => replication.propose(command)),
  );
  for (const outcome of outcomes) if (outcome.type === "refused") throw new Error(outcome.detail);
}

function commandsOf(clientId: ClientId, number: number): readonly Command[] {
  const name = `tenant-${number}`;
  const key = (id: string) => {
    const keyId = newClientId(systemRandom);
    const fixed = { type: "add-key", can: "read", folder: "", endsAt: undefined } as const;
    return { ...fixed, clientId, keyId, name: id as KeyName, secretHash: hashSecret(keyId), at: number };
  };
  const user = key(name);
  const document = documentAllowing(["s3:GetObject"]);
  return [
    { type: "set-policy", clientId, policy: name, document, rights: [], isExact: true, at: number },
    { ...user, label: undefined, isUser: true, rights: [], policies: [name, "writeonly"] },
    { ...key(`job-${number}`), label: `Backup ${number}`, parent: user.keyId },
    { type: "set-group", clientId, group: name, policies: [name], addMembers: [user.keyId], at: number },
    { type: "set-group", clientId, group: "everyone", addMembers: [user.keyId], at: number },
  ];
}

export function numbersFrom(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}
