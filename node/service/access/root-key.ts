/**
 * Sets the root key at the start of `deposito server` or `serve`. The root key belongs to the cluster's first client and also signs
 * in as operator. It can be replaced only here, and never removed.
 */

import { DepositoError } from "../../base/errors.ts";
import { newClientId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { unlessKeyMissing } from "../../base/sealing.ts";
import { readReplacedRootKeys } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { hasSeveralMachines } from "../../catalog/placement/machines.ts";
import { type AccessKey, publicIdOf, readRootKey } from "../../catalog/tables/access-keys.ts";
import type { ServiceOptions } from "../options.ts";
import type { ChangeListener } from "../request/audit-changes.ts";
import { Grant, hashSecret } from "../request/grant.ts";
import { proposeAudited } from "../request/propose.ts";
import { newSecret } from "./authentication.ts";
import { checkChosen, type KeySecretOptions, secretFields } from "./new-key.ts";
import type { Signers } from "./signers.ts";

export interface RootCredentials {
  readonly id: string;
  readonly secret: string;
  /**
   * Set if each node reads the credentials from its own environment, so that even nodes on one machine can disagree.
   */
  readonly isPerNode?: boolean;
}

export interface RootKey {
  /** `superseded`: `wanted` is an earlier root key. Nothing was changed. */
  readonly outcome: "created" | "changed" | "unchanged" | "superseded";
  /** The id to sign in with. */
  readonly id: string;
  /** Set only if this call generated the key. The secret cannot be shown again. */
  readonly generatedSecret: string | undefined;
  /** Acts for the first client, with all its rights. */
  readonly grant: Grant;
}

type Options = ServiceOptions & KeySecretOptions;

/**
 * Makes `wanted` the root key, unless it has been replaced before. `onChange` is told of a replacement. Without
 * `wanted`, keeps the existing key, or generates one if there is none. If several nodes call this at once, they all get
 * the same client.
 * @throws {DepositoError} `invalid-body`: the id or secret is not valid; `name-taken`: another key has the id;
 * `no-quorum`: call again
 */
export async function ensureRootKey(
  options: Options,
  wanted: RootCredentials | undefined,
  onChange?: ChangeListener,
): Promise<RootKey> {
  const { replication, random, clock, logger, newClientTrashMs = 0 } = options;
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
  // A node that lacks the encryption key must let its operator in. The hash is enough for that, and the key's next use
  // on a node with the encryption key seals it.
  const seal: Signers["seal"] = async (...args) => (await options.signers.seal(...args).catch(unlessKeyMissing)) ?? {};
  const sealing = { ...options, signers: { seal } };
  await replication.barrier();
  for (;;) {
    const previous = readRootKey(catalog);
    if (previous !== undefined && (wanted === undefined || (await isSameKey(options, previous, wanted)))) {
      if (wanted !== undefined) await options.signers.ensureSealed(previous, wanted.secret).catch(unlessKeyMissing);
      return { ...describe(options, previous), outcome: "unchanged", generatedSecret: undefined };
    }
    if (previous && wanted && (await wasReplaced(options, previous, wanted)))
      return { ...describe(options, previous), outcome: "superseded", generatedSecret: undefined };
    const ids = { keyId: newClientId(random), clientId: previous?.clientId ?? newClientId(random) };
    const secret = wanted?.secret ?? newSecret(random);
    const key = { ...ids, name, ...(await secretFields(sealing, ids, { secret, isChosen: wanted !== undefined })) };
    const outcome = await proposeAudited(previous && onReplaced, replication, {
      type: "set-root-key",
      ...key,
      replaces: previous?.keyId,
      // Nobody learns the client's own secret. An operator can issue one with `deposito client new-secret`.
      clientSecretHash: hashSecret(newSecret(random)),
      newClientTrashMs,
      at: clock.wallMs(),
    });
    if (outcome.type !== "refused") {
      const generatedSecret = wanted === undefined ? secret : undefined;
      return { ...describe(options, key), outcome: previous ? "changed" : "created", generatedSecret };
    }
    if (outcome.code === "precondition-failed") throw new DepositoError("name-taken", outcome.detail);
    if (readRootKey(catalog)?.keyId === previous?.keyId) throw refusalError(outcome);
  }
}

/**
 * Whether `wanted` is an earlier root key that must not come back. If machine A changes the root password, and machine
 * B restarts with the old one in its environment, B must not undo the change. A single server has only one environment,
 * so it may return to an earlier key, unless the cluster had several machines when that key was replaced.
 */
async function wasReplaced(options: Options, { clientId }: AccessKey, wanted: RootCredentials): Promise<boolean> {
  const { replication } = options;
  const members = replication.members();
  const isShared = wanted.isPerNode === true ? members.length > 1 : hasSeveralMachines(members);
  for (const key of readReplacedRootKeys(replication.catalog))
    if ((isShared || key.wasShared) && (await isSameKey(options, { ...key, clientId }, wanted))) return true;
  return false;
}

async function isSameKey(
  { chosenSecrets }: Options,
  key: Pick<AccessKey, "keyId" | "clientId" | "secretHash" | "name">,
  { id, secret }: RootCredentials,
) {
  return key.name === id && (await chosenSecrets.matches(key, secret));
}

/** The grant is the client's, so it stays valid if another node replaces the key in the meantime. */
function describe(
  { replication: { catalog }, clock }: Options,
  key: Pick<AccessKey, "keyId" | "clientId" | "name">,
): Pick<RootKey, "id" | "grant"> {
  const grant = Grant.forwarded(catalog, key.clientId, undefined, clock.wallMs())?.ofClient();
  invariant(grant !== undefined, () => `the root key's client ${key.clientId} does not exist`);
  return { id: publicIdOf(key), grant };
}
