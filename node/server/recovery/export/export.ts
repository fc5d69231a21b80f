/** `deposito export`: opens a backup or a stopped server's directories, and saves their files. It writes to neither. */

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { encryptionKeysOf } from "../../../config/encryption-key.ts";
import { environmentWith } from "../../../config/settings-file.ts";
import { OperatorKey } from "../../../encryption/operator-key.ts";
import { readEncryptionSettings } from "../../settings/encryption-variables.ts";
import { readVariables } from "../../settings/variables.ts";
import { runUntilSignal } from "../recover.ts";
import type { RemoteSource } from "../remote-restore.ts";
import { Scratch } from "../salvage/scratch.ts";
import { withBackupSource } from "./backup-source.ts";
import { withDirectorySource } from "./directory-source.ts";
import { saveFiles } from "./save-files.ts";
import type { ExportContext, ExportReport, ExportSource, ExportTarget } from "./types.ts";

export interface ExportRequest extends Pick<ExportContext, "selection"> {
  readonly report: ExportReport;
  /** Directories, or a function that gets the secrets' variables and says how to read a remote. */
  readonly from: readonly string[] | ((variables: NodeJS.ProcessEnv, stop: AbortSignal) => Promise<RemoteSource>);
  readonly secrets: string | undefined;
  readonly target: ExportTarget;
  /** Takes the scratch space if `TMPDIR` cannot. */
  readonly writableFolder: string;
}

/** Without a limit, V8 would let garbage pile up. An export needs far less than a node with these budgets does. */
const defaultMemoryLimit = { sizeBytes: 352 << 20, isChosen: false };

export function exportFiles(request: ExportRequest): Promise<void> {
  const { from, selection, report, target } = request;
  const variables = environmentWith(request.secrets);
  const keys = encryptionKeysOf(readEncryptionSettings(readVariables(variables))).map((key) => new OperatorKey(key));
  return runUntilSignal(async (stop) => {
    await using scratch = new Scratch(join(request.writableFolder, `.deposito-${randomUUID()}`), stop);
    const context = { selection, scratch, report, stop };
    const save = async (source: ExportSource) => {
      try {
        await saveFiles(context, source, keys, target);
      } finally {
        await target.close();
      }
    };
    if (typeof from === "function") await withBackupSource(context, await from(variables, stop), save);
    else await withDirectorySource(context, from, save);
  }, defaultMemoryLimit);
}
