/** Decides the command that sets the root key: the access key of the first client, which also signs in as operator. */

import type { LogIndex } from "../../../base/ids.ts";
import type { SetRootKeyCommand } from "../../commands/key-commands.ts";
import { hasFeature } from "../../model/level.ts";
import { refuse } from "../../model/preconditions.ts";
import { refuseTakenKeyName } from "../../model/stored-refusals.ts";
import type { Outcome } from "../../model/types.ts";
import { hasSeveralMachines } from "../../placement/machines.ts";
import { type AccessKey, readAccessKey, readKeyByName, readRootKey } from "../../tables/access-keys.ts";
import type { Draft } from "../../tables/draft.ts";
import { replacedRootKeysKey } from "../../tables/keys.ts";
import { isClientIdTaken } from "../../tables/read-rows.ts";
import { decideFolders } from "../decide-folders.ts";
import { decideRegisterClient } from "./decide-client.ts";
import { encodeReplacedRootKeys, readReplacedRootKeys } from "./replaced-root-keys.ts";

/**
 * The new key has a new generated id and a new secret hash even if its name stays, so commands that the previous key
 * authenticated are refused from here on.
 */
export function decideSetRootKey(draft: Draft, index: LogIndex, command: SetRootKeyCommand): Outcome {
  const { keyId, secretHash, name, isSecretChosen, sealedSecret, at } = command;
  const previous = readRootKey(draft);
  if (previous?.keyId !== command.replaces) return refuse("no-quorum", "another node has just set the root key: retry");
  const clientId = previous?.clientId ?? command.clientId;
  if (keyId === clientId || isClientIdTaken(draft, keyId) || readAccessKey(draft, keyId) !== undefined)
    return refuse("unauthenticated", "this key's id is taken: request another key");
  if (name !== undefined && name !== previous?.name && readKeyByName(draft, name) !== undefined)
    return refuseTakenKeyName(name);
  if (previous === undefined) {
    const outcome = registerRootClient(draft, index, command);
    if (outcome.type === "refused") return outcome;
  } else retire(draft, previous);
  const rights = { can: "write", folder: "", endsAt: undefined, isRoot: true } as const;
  const secret = { secretHash, isSecretChosen, sealedSecret };
  draft.putAccessKey({ keyId, clientId, name, label: "root", ...secret, ...rights, createdAt: at });
  return { type: "done" };
}

function retire(draft: Draft, key: AccessKey): void {
  draft.removeAccessKey(key);
  const { keyId, secretHash, name } = key;
  const { level, members } = draft.cluster;
  if (name === undefined || !hasFeature(level, "replacedRootKeys")) return;
  const replaced = { keyId, secretHash, name, wasShared: hasSeveralMachines(members) };
  draft.write(replacedRootKeysKey, encodeReplacedRootKeys([replaced, ...readReplacedRootKeys(draft)]));
}

function registerRootClient(
  draft: Draft,
  index: LogIndex,
  { clientId, clientSecretHash: secretHash, newClientTrashMs, at }: SetRootKeyCommand,
): Outcome {
  const outcome = decideRegisterClient(draft, { type: "register-client", clientId, secretHash, label: "root", at });
  if (outcome.type === "done" && newClientTrashMs > 0)
    decideFolders(draft, index, { type: "set-rules", clientId, folder: "", restorableMs: newClientTrashMs });
  return outcome;
}
