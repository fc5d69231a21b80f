/** Runs the node of an open server directory: gives it its root key, buckets and webhooks, and announces it. */

import { type Clock, repeatEvery } from "../base/clock.ts";
import { trustAuthorities } from "../base/outbound/authorities.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { rulesOf } from "../catalog/folders/read-folders.ts";
import type { FileName } from "../catalog/model/names.ts";
import type { CatalogView } from "../catalog/model/types.ts";
import { readRootKey } from "../catalog/tables/access-keys.ts";
import { readUsedInvitations } from "../catalog/tables/invitations.ts";
import { readMeta } from "../catalog/tables/meta.ts";
import { OutdatedDirectoryError } from "../consensus/membership/outdated-directory.ts";
import { runUntilStopped } from "../node.ts";
import { parseToken } from "../peers/invitations/token.ts";
import { newSecret } from "../service/access/authentication.ts";
import type { ChangeListener } from "../service/request/audit-changes.ts";
import type { Service } from "../service/service.ts";
import type { NodeOptions } from "../startup/node-context.ts";
import { FormerMemberError } from "../startup/store-meetings.ts";
import { Repairs } from "../storage/repairs.ts";
import { generatedKeyLines, logMinioReadyLine, type Readiness, readyLines, saveGeneratedKey } from "./announce.ts";
import { applyRootKey } from "./apply-root-key.ts";
import { explainOutdated, formerMemberRefusal, unusedInvitationRefusal } from "./changed-machine.ts";
import { createBuckets } from "./create-buckets.ts";
import { defineWebhooks } from "./define-webhooks.ts";
import { movedBucketFolders } from "./directory/bucket-folders.ts";
import { MinioWatch } from "./directory/minio-watch.ts";
import { findServerDirectory, readSecrets } from "./directory/server-directory.ts";
import { repairServerFiles, updateManifest, writeLastStart } from "./directory/write-directory.ts";
import { isMovedToken } from "./join/moved-token.ts";
import type { OpenServer } from "./open-server.ts";
import { listedPeers } from "./peer-list/peer-list.ts";
import { withoutSettings } from "./settings/node-settings.ts";
import { type RootKey, replacementRootUser } from "./settings/root-key.ts";

export interface RunOptions
  extends Pick<NodeOptions, "environment" | "stop" | "die" | "onOwnRecord" | "onCaughtUp" | "machineAlerts"> {
  readonly logger: Logger;
  /** Shows lines to the person who started the server. */
  readonly print: (lines: readonly string[]) => void;
  /** See `Terminal`. */
  readonly isInteractive?: boolean;
  /** Replaces the preparation of the root key and the buckets. */
  readonly prepare?: NodeOptions["prepare"];
  /** Called once, when the ports have opened, instead of printing the addresses. */
  readonly onReady?: ((readiness: Readiness) => void) | undefined;
}

/** Runs until `stop` aborts, and then unlocks the directory. @throws {DepositoError} if the node cannot run. */
export async function runServer(server: OpenServer, { print, onReady, ...options }: RunOptions): Promise<void> {
  const { config, self, settings, inspection, directory, lock } = server;
  for (const warning of [...settings.warnings, ...inspection.warnings, ...server.warnings])
    options.logger.warn(warning);
  for (const problem of settings.webhookProblems) options.logger.error(`a target gets no events: ${problem}`);
  trustAuthorities(settings.authorities);
  const start = new ServerStart(server, { ...options, print, onReady });
  const checks = nodeChecks(server, options.environment.clock.wallMs());
  const { minioImport } = directory.manifest;
  const watched = { root: directory.layout.root, clock: options.environment.clock, logger: options.logger };
  await using watch = minioImport?.isFinished ? new MinioWatch({ ...watched, stamp: minioImport.stamp }) : undefined;
  const repairs = new Repairs(watched);
  for (const path of server.repaired) repairs.record(path);
  const stopRepairing = keepRepairing(server, { ...watched, repairs });
  try {
    const repeatedSettings = [...settings.repeatedSettings];
    readSecrets(directory.layout, settings.secrets, (repeat) => repeatedSettings.push(repeat));
    await runUntilStopped({
      ...options,
      machineAlerts: () => [watch?.alert ?? [], options.machineAlerts?.() ?? []].flat(),
      config,
      repeatedSettings,
      notifyTargets: settings.notifyTargets,
      repairs,
      nodeId: self.id,
      isLent: directory.manifest.lent !== undefined,
      commandArguments: [directory.layout.root],
      ...checks,
      checkCatalog: async (catalog) => {
        await checks.checkCatalog?.(catalog);
        await updateManifest(directory.layout.root, (manifest) => ({
          ...manifest,
          mayFound: false,
          // Otherwise, removing a variable would bring back the value that the cluster had when this machine joined.
          inherited: manifest.inherited && withoutSettings(manifest.inherited, settings.fromVariables),
        }));
        start.readCatalog(catalog);
      },
      listedHosts: settings.peerList?.machines.map(({ host }) => host),
      list: listedPeers(settings.peerList, { host: settings.advertise ?? "", port: settings.s3.port }),
      requestedSettings: { zone: settings.zone, machine: settings.machine },
      prepare: options.prepare ?? (hasPreparation(server) ? (...args) => start.prepare(...args) : undefined),
      onServing: () => start.announce(),
    });
  } catch (error) {
    if (error instanceof OutdatedDirectoryError) throw explainOutdated(error, directory);
    if (!(error instanceof FormerMemberError)) throw error;
    // Stored, because the server would otherwise answer clients for a moment at each restart.
    await updateManifest(directory.layout.root, (manifest) => ({ ...manifest, formerMember: error.notice }));
    throw formerMemberRefusal(findServerDirectory(directory.layout.root) ?? directory, settings) ?? error;
  } finally {
    await stopRepairing();
    await start.announced;
    await lock.release();
  }
}

const repairEveryMs = 60_000;

/** Also carries an operator's edits over to the spares. Returns the function that ends this. */
function keepRepairing(
  { directory, settings }: OpenServer,
  { clock, logger, repairs }: { readonly clock: Clock; readonly logger: Logger; readonly repairs: Repairs },
): () => Promise<void> {
  let running: Promise<void> | undefined;
  const options = { supplied: settings.secrets, isRunning: true };
  const cancel = repeatEvery(clock, repairEveryMs, () => {
    running ??= repairServerFiles(directory.layout, options).then(({ repaired, warnings }) => {
      for (const path of repaired) repairs.record(path);
      for (const warning of warnings) logger.warn(warning);
      running = undefined;
    });
  });
  return async () => {
    cancel();
    await running;
  };
}

function hasPreparation(server: OpenServer): boolean {
  return usesRootKey(server) || server.settings.switchedOffWebhooks.length > 0;
}

/** A node that joined leaves the cluster's root key alone, unless it is told otherwise. */
function usesRootKey({ settings, inspection, directory }: OpenServer): boolean {
  const webhooks = settings.areWebhooksApplied ? [] : settings.webhooks;
  const wanted = [settings.buckets, webhooks, inspection.bucketFolders, movedBucketFolders(directory.layout)];
  return directory.manifest.joined === undefined || settings.rootKey !== undefined || wanted.flat().length > 0;
}

/** What happens once per process, although the node may restart within it. */
class ServerStart {
  readonly #server: OpenServer;
  readonly #options: RunOptions;
  #isPrepared = false;
  #readiness: Readiness = { lacksTrash: false };
  /** A generated key that has not been shown yet. */
  #generated: RootKey | undefined;
  /** Undefined until the ports have opened. */
  announced: Promise<void> | undefined;

  constructor(server: OpenServer, options: RunOptions) {
    this.#server = server;
    this.#options = options;
  }

  /** Idempotent, because it is called again after a failure. */
  async prepare(service: Service, onChange: ChangeListener): Promise<void> {
    if (this.#isPrepared) return;
    if (usesRootKey(this.#server)) await this.#prepareRootClient(service, onChange);
    await defineWebhooks({ service, onChange, logger: this.#options.logger }, this.#server.settings);
    this.#isPrepared = true;
    this.#options.logger.info("the root key and the buckets are ready");
  }

  async #prepareRootClient(service: Service, onChange: ChangeListener): Promise<void> {
    const { settings, inspection } = this.#server;
    const { grant } = await this.#ensureRootKey(service, onChange);
    if (settings.rootKey !== undefined) await this.#markRootKeyKnown();
    else if (this.announced !== undefined) await this.announced.then(() => this.#showGeneratedKey());
    await createBuckets({ service, grant, logger: this.#options.logger }, settings.buckets, inspection);
  }

  /** Reads this node's own copy, because a member of a cluster announces itself without a quorum. */
  readCatalog(catalog: CatalogView): void {
    const { config, directory } = this.#server;
    const clientId = readRootKey(catalog)?.clientId;
    const lacksTrash =
      clientId === undefined
        ? directory.manifest.joined === undefined && config.keepVersionsDays === 0
        : (rulesOf(catalog, { clientId, name: "" as FileName }).trashMs ?? 0) === 0;
    this.#readiness = { lacksTrash };
  }

  announce(): void {
    const { print, logger, die } = this.#options;
    const onReady =
      this.#options.onReady ??
      ((readiness: Readiness) => {
        print(readyLines(this.#server, readiness));
        logMinioReadyLine(this.#server, logger);
      });
    this.announced ??= Promise.all([this.#showGeneratedKey(), this.#forgetFormerPeer()]).then(
      () => onReady(this.#readiness),
      die,
    );
  }

  async #forgetFormerPeer(): Promise<void> {
    const { directory, lastStart } = this.#server;
    if (lastStart.formerPeer !== undefined)
      await writeLastStart(directory.layout, { ...lastStart, formerPeer: undefined });
  }

  async #ensureRootKey(service: Service, onChange: ChangeListener): ReturnType<Service["ensureRootKey"]> {
    const { settings } = this.#server;
    const key = await applyRootKey({ service, onChange, logger: this.#options.logger }, settings.rootKey);
    if (key.generatedSecret !== undefined) this.#generated = { id: key.id, secret: key.generatedSecret };
    if (settings.rootKey !== undefined || this.#generated !== undefined || !this.#needsRootKey()) return key;
    // An earlier start stored this key, but ended before it could show it.
    const replacement = { id: replacementRootUser, secret: newSecret(this.#options.environment.random) };
    const replaced = await service.ensureRootKey(replacement, onChange);
    this.#generated = replacement;
    return replaced;
  }

  /** Waits for the ports, so that a start that fails on a port in use does not use up the one showing. */
  async #showGeneratedKey(): Promise<void> {
    if (this.#generated === undefined) return;
    const { settings, directory } = this.#server;
    const { print, isInteractive = false } = this.#options;
    const key = this.#generated;
    this.#generated = undefined;
    const isShown = isInteractive || settings.output === "json" || settings.isAnonymous;
    print(isShown ? generatedKeyLines(key, settings) : await saveGeneratedKey(key, directory.layout.rootKey));
    await this.#markRootKeyKnown();
  }

  #needsRootKey(): boolean {
    return findServerDirectory(this.#server.directory.layout.root)?.manifest.needsRootKey === true;
  }

  async #markRootKeyKnown(): Promise<void> {
    await updateManifest(this.#server.directory.layout.root, (manifest) => ({ ...manifest, needsRootKey: false }));
  }
}

/** After this long, a store has its own users, and an old machine that is switched on again must not stop it. */
const newlyFoundedMs = 7 * 86_400_000;

/** The options with which the node finds out that its machine has come back changed. */
function nodeChecks(
  { settings, directory, lastStart }: OpenServer,
  nowMs: number,
): Pick<NodeOptions, "formerAddress" | "hasDerivedNodes" | "contacts" | "succession" | "checkCatalog"> {
  const token = parseToken(settings.join?.trim() ?? "");
  const { foundedAtMs, refusedInvitation, isSeparate } = directory.manifest;
  const isNewlyFounded = foundedAtMs !== undefined && nowMs - foundedAtMs < newlyFoundedMs;
  return {
    formerAddress: lastStart.formerPeer,
    hasDerivedNodes: true,
    contacts: token && isMovedToken(token) ? token.addresses : undefined,
    succession: {
      isNewlyFounded,
      isExisting: settings.isExisting,
      isSeparate,
      leavesStandby: settings.isSeparate,
      rootSecret: settings.rootKey?.secret,
    },
    checkCatalog: async (catalog) => {
      if (token === undefined || token.clusterId !== readMeta(catalog).clusterId) return;
      // A token that was used or has expired may stay in a unit file.
      const isUsed = readUsedInvitations(catalog).used.some(({ invitation }) => invitation === token.id);
      if (token.id !== refusedInvitation && (isUsed || token.expiresAtMs <= nowMs)) return;
      await updateManifest(directory.layout.root, (manifest) => ({ ...manifest, refusedInvitation: token.id }));
      throw unusedInvitationRefusal(directory, settings);
    },
  };
}
