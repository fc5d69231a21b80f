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
import type { ChangeListener } from "../request/audit-changes.ts";
import { Grant, hashSecret } from "../request/grant.ts";
import { proposeAudited } from "../request/propose.ts";
import { newSecret } from "./authentication.ts";
import { checkChosen, type KeySecretOptions, secretFields } from "./new-key.ts";

export interface RootCredentials {
  readonly id: string;
  readonly secret: string;
}

/** Identifies a root key after the catalog has dropped it. `secretHash` is the catalog's slow, salted hash. */
export type AppliedRootKey = Pick<AccessKey, "keyId" | "clientId" | "secretHash" | "createdAt"> & {
  readonly name: string;
};

export interface RootKeyContext {
  /** The `applied` of this machine's latest call that returned one. */
  readonly lastApplied?: AppliedRootKey | undefined;
  /** Told when an existing key is replaced. */
  readonly onChange?: ChangeListener | undefined;
}

export interface RootKey {
  /** `superseded`: `wanted` is `lastApplied`, which has been replaced since. Nothing was changed. */
  readonly outcome: "created" | "changed" | "unchanged" | "superseded";
  /** Set if `wanted` is the root key now. */
  readonly applied: AppliedRootKey | undefined;
  /** The id to sign in with. */
  readonly id: string;
  /** Set only if this call generated the key. The secret cannot be shown again. */
  readonly generatedSecret: string | undefined;
  /** Acts for the first client, with all its rights. */
  readonly grant: Grant;
}

type Options = ServiceOptions & KeySecretOptions;

/**
 * Makes `wanted` the root key, unless this machine has done so before and the key has been replaced since. Without
 * `wanted`, keeps the existing key, or generates one if there is none. If several nodes call this at once, they all get
 * the same client.
 * @throws {DepositoError} `invalid-body`: the id or secret is not valid; `name-taken`: another key has the id;
 * `no-quorum`, also below level 4: call again
 */
export async function ensureRootKey(
  options: Options,
  wanted: RootCredentials | undefined,
  { lastApplied, onChange }: RootKeyContext = {},
): Promise<RootKey> {
  const { replication, random, clock, logger, keepFormerMs = 0 } = options;
  const { catalog } = replication;
  const name = checkChosen(wanted ?? {});
  const onReplaced: ChangeListener = (change, isCertain) => {
    const what = isCertain ? "has replaced" : "may have replaced";
    logger.warn(
      { id: change.keyId },
      `this start ${what} the root key: the previous one no longer works on any machine`,
    );
    onChange?.(change, isCertain);
  };
  await replication.barrier();
  for (;;) {
    const previous = readRootKey(catalog);
    if (previous !== undefined && (wanted === undefined || (await isSameKey(options, previous, wanted)))) {
      if (wanted !== undefined) await options.signers.ensureSealed(previous, wanted.secret);
      const applied = wanted && appliedOf(previous);
      return { ...describe(options, previous), outcome: "unchanged", applied, generatedSecret: undefined };
    }
    if (previous && wanted && isEarlier(lastApplied, previous) && (await isSameKey(options, lastApplied, wanted)))
      return { ...describe(options, previous), outcome: "superseded", applied: undefined, generatedSecret: undefined };
    const ids = { keyId: newClientId(random), clientId: previous?.clientId ?? newClientId(random) };
    const secret = wanted?.secret ?? newSecret(random);
    const key = { ...ids, name, ...(await secretFields(options, ids, { secret, isChosen: wanted !== undefined })) };
    // `isEarlier` needs the keys in order, even if the clock has gone back.
    const at = Math.max(clock.wallMs(), (previous?.createdAt ?? 0) + 1);
    const outcome = await proposeAudited(previous && onReplaced, replication, {
      type: "set-root-key",
      ...key,
      replaces: previous?.keyId,
      // Nobody learns the client's own secret. An operator can issue one with `deposito client new-secret`.
      clientSecretHash: hashSecret(newSecret(random)),
      keepFormerMs,
      at,
    });
    if (outcome.type !== "refused") {
      const generatedSecret = wanted === undefined ? secret : undefined;
      const applied = wanted && appliedOf({ ...key, createdAt: at });
      return { ...describe(options, key), outcome: previous ? "changed" : "created", applied, generatedSecret };
    }
    if (outcome.code === "precondition-failed") throw new DepositoError("name-taken", outcome.detail);
    if (readRootKey(catalog)?.keyId === previous?.keyId) throw refusalError(outcome);
  }
}

/**
 * False if the catalog has gone back to a time before `applied`, or is another cluster's. After such a restore, the
 * catalog's key is the outdated one.
 */
function isEarlier(applied: AppliedRootKey | undefined, current: AccessKey): applied is AppliedRootKey {
  return applied?.clientId === current.clientId && applied.createdAt < current.createdAt;
}

function appliedOf(key: Omit<AppliedRootKey, "name"> & Pick<AccessKey, "name">): AppliedRootKey {
  const { keyId, clientId, secretHash, createdAt } = key;
  return { name: publicIdOf(key), keyId, clientId, secretHash, createdAt };
}

async function isSameKey({ chosenSecrets }: Options, key: AccessKey | AppliedRootKey, { id, secret }: RootCredentials) {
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
