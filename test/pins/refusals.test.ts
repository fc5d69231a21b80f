/** Pins the texts of the refusals that the catalog stores, which enter its digest. */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { maxWebhooks } from "../../node/catalog/events/webhooks.ts";
import { maxRemoteBackups, maxRemotes } from "../../node/catalog/model/remote-types.ts";
import * as stored from "../../node/catalog/model/stored-refusals.ts";
import type { Refusal } from "../../node/catalog/model/types.ts";
import { maxGroupsOfUser } from "../../node/catalog/tables/groups.ts";
import { maxAttachedPolicies } from "../../node/catalog/tables/policies.ts";
import { Pins } from "./support/pins.ts";

const pins = new Pins("refusals");
const {
  storedRefusalCodes,
  failedConditionOf: _,
  isLockWithoutVersioning: __,
  isPublicNameTaken: ___,
  ...refusals
} = stored;
type Name = keyof typeof refusals;

/** The arguments for each wording of each refusal that has parameters. */
const examples: { readonly [Each in Name]?: readonly Parameters<(typeof refusals)[Each]>[] } = {
  refuseCondition: [
    ["If-Match", undefined, false],
    ["If-None-Match", "<tag>", false],
    ["If-None-Match", "<tag>", true],
  ],
  refuseLifecycleTakeOver: [["<prefix>", "<rule>"]],
  refuseRuleTakeOver: [
    ["<prefix>", "files", 86_400_000],
    ["<prefix>", "uploads", 230_400_000],
  ],
  refuseRemoteInRule: [[undefined], ["<name>"]],
  refusePolicyInUse: [
    ["<name>", 5],
    ["<name>", 6],
  ],
  refuseRevertWithoutVersions: [["<name>"]],
  refuseTakenFileName: [["<newName>"]],
  refuseVersioningWithZeroPeriod: [["<prefix>"]],
  refuseTakenPublicName: [["<name>"]],
  refuseClientWithFiles: [[2]],
  refuseTakenKeyName: [["<name>"]],
  refuseTooManyUserPolicies: [[maxAttachedPolicies]],
  refuseUnknownPolicy: [["<name>"]],
  refuseMissingGroup: [["<name>"]],
  refuseTakenGroupName: [["<name>"]],
  refuseTooManyGroupPolicies: [[maxAttachedPolicies]],
  refuseTooManyGroups: [["<user>", maxGroupsOfUser]],
  refuseGroupWithMembers: [["<name>"]],
  refuseTakenRemoteName: [["<name>"]],
  refuseTooManyRemotes: [[maxRemotes]],
  refuseChangedRemote: [["<name>"]],
  refuseLostRemote: [["<name>"]],
  refuseTakenRemotePrefix: [["<name>"]],
  refuseRemoteInUse: [["<name>", 3, 4, 5]],
  refuseInactiveRemote: [["<name>"]],
  refuseProtected: [["<name>"]],
  refuseStillProtected: [["<name>"]],
  refuseTooManyBackups: [[maxRemoteBackups]],
  refuseNeededObject: [["<objectId>"]],
  refuseMissingWebhook: [["<name>"]],
  refuseTooManyWebhooks: [[maxWebhooks]],
  refuseChangedWebhookToken: [["<name>"]],
  refuseWebhookWithBacklog: [["<name>", 3]],
  refuseLegacyPublicNameInUse: [["<name>", "<folder>"]],
};

test("Pins: the code and the text of every stored refusal", () => {
  for (const [name, refuse] of Object.entries(refusals))
    for (const [at, values] of (examples[name as Name] ?? [[]]).entries()) {
      assert.equal(values.length, refuse.length, `${name} needs an example`);
      const { code, detail }: Refusal = Reflect.apply(refuse, undefined, values);
      pins.text(`${name} ${at}`, `${code}: ${detail}`);
    }
});

// The type of `refuse` excludes the stored codes, but an object literal would get past it.
test("Stored refusals: no other module of the catalog makes one, or rewords one", () => {
  const cwd = join(import.meta.dirname, "../../node/catalog");
  const filesWith = (pattern: RegExp) =>
    globSync("**/*.ts", { cwd })
      .filter((file) => pattern.test(readFileSync(join(cwd, file), "utf8")))
      .sort();
  const owners = ["commands/refusal-error.ts", "model/stored-refusals.ts", "model/types.ts"];
  assert.deepEqual(filesWith(new RegExp(`"(${storedRefusalCodes.join("|")})"`)), owners);
  assert.deepEqual(filesWith(/[{,]\s+detail\s*[:,}]/), [
    "commands/refusal-error.ts",
    "journal/stored-responses.ts",
    "model/preconditions.ts",
    "model/stored-refusals.ts",
  ]);
});
