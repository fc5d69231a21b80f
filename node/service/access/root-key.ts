/**
 * Sets the root key at the start of `deposito server`. The root key belongs to the cluster's first client and also signs
 * in as operator. It can be replaced only here, and never removed.
 */

import { DepositoError } from "../../base/errors.ts";
import { newClientId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { type AccessKey, publicIdOf, readRootKey } from "../../catalog/tables/access-keys.ts";
import type { ServiceOptions } from "../options.ts";
import { Grant, hashSecret } from "../request/grant.ts";
import { proposeAudited } from "../request/propose.ts";
import { newSecret } from "./authentication.ts";
import { checkChosen, type KeySecretOptions, secretFields } from "./new-key.ts";

export interface RootCredentials {
  readonly id: string;
  readonly secret: string;
}

export interface RootKey {
  readonly outcome: "created" | "changed" | "unchanged";
  /** The id to sign in with. */
  readonly id: string;
  /** Set only if this call generated the key. The secret cannot be shown again. */
  readonly generatedSecret: string | undefined;
  /** Acts for the first client, with all its rights. */
  readonly grant: Grant;
}

type Options = ServiceOptions & KeySecretOptions;

/**
 * Makes `wanted` the root key. Without `wanted`, keeps the existing key, or generates one if there is none. If several
 * nodes call this at once, they all get the same client.
 * @throws {DepositoError} `invalid-body`: the id or secret is not valid; `name-taken`: another key has the id;
 * `no-quorum`, also below level 4: call again
 */
export async function ensureRootKey(options: Options, wanted: RootCredentials | undefined): Promise<RootKey> {
  const { replication, random, clock, keepFormerMs = 0 } = options;
  const { catalog } = replication;
  const name = checkChosen(wanted ?? {});
  await replication.barrier();
  for (;;) {
    const previous = readRootKey(catalog);
    if (previous !== undefined && (wanted === undefined || (await isSameKey(options, previous, wanted)))) {
      if (wanted !== undefined) await options.signers.ensureSealed(previous, wanted.secret);
      return { ...describe(options, previous), outcome: "unchanged", generatedSecret: undefined };
    }
    const ids = { keyId: newClientId(random), clientId: previous?.clientId ?? newClientId(random) };
    const secret = wanted?.secret ?? newSecret(random);
    const key = { ...ids, name, ...(await secretFields(options, ids, { secret, isChosen: wanted !== undefined })) };
    const outcome = await proposeAudited(undefined, replication, {
      type: "set-root-key",
      ...key,
      replaces: previous?.keyId,
      // Nobody learns the client's own secret. An operator can issue one with `deposito client new-secret`.
      clientSecretHash: hashSecret(newSecret(random)),
      keepFormerMs,
      at: clock.wallMs(),
    });
    if (outcome.type !== "refused") {
      const generatedSecret = wanted === undefined ? secret : undefined;
      return { ...describe(options, key), outcome: previous === undefined ? "created" : "changed", generatedSecret };
    }
    if (outcome.code === "precondition-failed") throw new DepositoError("name-taken", outcome.detail);
    if (readRootKey(catalog)?.keyId === previous?.keyId) throw refusalError(outcome);
  }
}

async function isSameKey({ chosenSecrets }: Options, key: AccessKey, { id, secret }: RootCredentials) {
  return key.name === id && (await chosenSecrets.matches(key, secret));
}

/** The grant is the client's, so it stays valid if another node replaces the key in the meantime. */
function describe(
  { replication: { catalog } }: Options,
  key: Pick<AccessKey, "keyId" | "clientId" | "name">,
): Pick<RootKey, "id" | "grant"> {
  const grant = Grant.forwarded(catalog, key.clientId, undefined);
  invariant(grant !== undefined, () => `the root key's client ${key.clientId} does not exist`);
  return { id: publicIdOf(key), grant };
}
