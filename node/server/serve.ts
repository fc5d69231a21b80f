/** `deposito serve`: runs one node of a configuration file. */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { DepositoError, hasCode } from "../base/errors.ts";
import { createLogger, type Logger } from "../base/telemetry/logger.ts";
import { type Config, loadConfig, type NodeConfig } from "../config/config.ts";
import type { RepeatedSetting, RepeatListener } from "../config/repeated-settings.ts";
import { environmentWith } from "../config/settings-file.ts";
import { runUntilStopped } from "../node.ts";
import { releaseMemoryWhenIdle } from "../process/release-memory.ts";
import { readNotifyVariable } from "../service/notifications/target.ts";
import { systemEnvironment } from "../startup/environment.ts";
import type { NodeOptions } from "../startup/node-context.ts";
import { refuseForeignDirectory } from "../storage/data-directory.ts";
import { layoutOf } from "../storage/disk/layout.ts";
import { fileSystemWarnings, requireSafeFileSystem } from "../storage/system/mounts.ts";
import { makePrivate, privateUmask } from "../storage/system/private-folder.ts";
import { systemDisk } from "../storage/system/system-disk.ts";
import { applyRootKey } from "./apply-root-key.ts";
import { configuredJob, dropRoot } from "./root/drop-root.ts";
import { runNodeProcess, type Terminal } from "./run-process.ts";
import { readEncryptionSettings } from "./settings/encryption-variables.ts";
import { readMemoryLimit } from "./settings/memory-limit.ts";
import { readRootKey } from "./settings/root-key.ts";
import { readVariables } from "./settings/variables.ts";

/** Selects a configuration file and one of its nodes. */
export interface NodeSelection {
  readonly config: string;
  readonly node: string;
  /** A file with environment variables. The real environment takes precedence. */
  readonly secrets?: string | undefined;
}

export interface ServeOptions extends NodeSelection {
  readonly separate?: boolean | undefined;
  readonly acceptUnsafeDisk?: boolean | undefined;
}

/**
 * Loads the selected node's configuration, and sets the umask so that files written afterwards are private.
 * @throws {DepositoError} `config-invalid`
 */
export function loadNodeConfig(
  { config: path, node, secrets }: NodeSelection,
  onRepeat?: RepeatListener,
): {
  readonly config: Config;
  readonly self: NodeConfig;
} {
  process.umask(privateUmask);
  const environment = environmentWith(secrets, onRepeat);
  const config = loadConfig(path, environment, readEncryptionSettings(environment), onRepeat);
  const self = config.nodes.find(({ id }) => id === node);
  if (self !== undefined) return { config, self };
  const names = config.nodes.map(({ id }) => id).join(", ");
  throw new DepositoError("config-invalid", `${path} has no node ${node}; its nodes are ${names}`);
}

/**
 * Runs until an exit signal arrives. Restarts the node if it must fetch its catalog from its
 * peers.
 */
export async function serve(options: ServeOptions, terminal: Terminal): Promise<void> {
  const repeatedSettings: RepeatedSetting[] = [];
  const onRepeat = (repeat: RepeatedSetting) => repeatedSettings.push(repeat);
  const { config, self } = loadNodeConfig(options, onRepeat);
  const { id: nodeId } = self;
  const logger = createLogger({ node: nodeId }, process.env["DEPOSITO_LOG_LEVEL"]);
  const memoryLimit = readMemoryLimit(environmentWith(options.secrets));
  const notifyTargets = readNotifyVariable(environmentWith(options.secrets));
  const files = [
    options.config,
    options.secrets,
    config.tls?.certificate,
    config.tls?.key,
    config.encryptionKeyFile,
    config.otherEncryptionKeyFile,
  ];
  for (const warning of await dropRoot(configuredJob(self, files))) logger.warn(warning);
  if (options.acceptUnsafeDisk !== true && !existsSync(layoutOf(self.dataDir).hardState))
    requireSafeFileSystem(self.dataDir);
  for (const warning of fileSystemWarnings(self.dataDir)) logger.warn(warning);
  await runNodeProcess(logger, terminal, memoryLimit, async ({ stop, die }) => {
    releaseMemoryWhenIdle(systemEnvironment.clock);
    await restrictDataDirectory(self.dataDir, logger);
    const prepare = rootKeyPreparation(environmentWith(options.secrets), logger, onRepeat);
    await runUntilStopped({
      stop,
      die,
      config,
      nodeId,
      commandArguments: argumentsOf(options),
      logger,
      environment: systemEnvironment,
      prepare,
      repeatedSettings,
      notifyTargets,
      succession: { isSeparate: options.separate, leavesStandby: options.separate },
    });
  });
}

/** The paths are absolute, because the reader of a service's log is in another working directory. */
function argumentsOf({ config, node, secrets }: NodeSelection): readonly string[] {
  const selection = ["--config", resolve(config), "--node", node];
  return secrets === undefined ? selection : [...selection, "--secrets", resolve(secrets)];
}

/**
 * Returns the step that applies the root key's variables, if they are set. Earlier releases ignored them, so a node may
 * have been starting with any text in them: a refusal is logged, and the node runs.
 */
function rootKeyPreparation(
  environment: NodeJS.ProcessEnv,
  logger: Logger,
  onRepeat: RepeatListener,
): NodeOptions["prepare"] {
  const logRefusal = (error: unknown): undefined => {
    if (!hasCode(error, "config-invalid")) throw error;
    logger.error(`the root key in the environment is not applied: ${error.message}`);
  };
  try {
    const wanted = readRootKey(readVariables(environment, onRepeat));
    if (wanted === undefined) return undefined;
    return async (service, onChange) => {
      const key = await applyRootKey({ service, onChange, logger }, { ...wanted, isPerNode: true }).catch(logRefusal);
      if (key?.outcome === "created")
        logger.warn(
          { id: key.id },
          "this start has made the key in the environment the root key, which is an operator",
        );
    };
  } catch (error) {
    return logRefusal(error);
  }
}

/**
 * Makes the data directory private. Only logs a warning if another account owns it or the file system has no
 * permissions.
 */
async function restrictDataDirectory(dataDir: string, logger: Logger): Promise<void> {
  try {
    // Do not change the permissions of a folder that was configured by mistake. The node refuses to open it later.
    await refuseForeignDirectory({ path: dataDir, disk: systemDisk });
    await makePrivate(dataDir);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT" || hasCode(error, "data-directory-foreign")) return;
    logger.warn({ err: error }, "the data directory may be accessible to other accounts on this machine");
  }
}
