/** Makes the key in the environment the cluster's root key, for `deposito server` and `serve`. */

import { hasCode } from "../base/errors.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { RootCredentials, RootKey } from "../service/access/root-key.ts";
import type { ChangeListener } from "../service/request/audit-changes.ts";
import type { Service } from "../service/service.ts";
import { refusal } from "./refusal.ts";

interface Context {
  readonly service: Service;
  readonly onChange: ChangeListener;
  readonly logger: Logger;
}

const supersededWarning =
  "the root user and password in this machine's environment were not applied, because they are an earlier root key: " +
  "set the variables to the current key, or remove them. To reset the key, restart with a new password";

/** See `ensureRootKey`. @throws {DepositoError} `config-invalid` if another key has the id */
export async function applyRootKey(
  { service, onChange, logger }: Context,
  wanted: RootCredentials | undefined,
): Promise<RootKey> {
  const key = await service.ensureRootKey(wanted, onChange).catch((error: unknown) => {
    if (!hasCode(error, "name-taken")) throw error;
    throw refusal(
      "another access key has the id of the root user: choose another root user, or remove that key",
      error,
    );
  });
  if (key.outcome === "superseded") logger.warn(supersededWarning);
  return key;
}
