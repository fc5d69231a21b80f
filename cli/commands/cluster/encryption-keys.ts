/** The commands of `deposito encryption` that show and change the keys of a running cluster. */

import type { Command } from "commander";
import {
  erasureLines,
  hasErasure,
  keyText,
  type NodeKeys,
  neededKeyLines,
  nodeKeyState,
} from "../../../client/display/encryption-keys.ts";
import type { EncryptionKeysJson } from "../../../client/index.ts";
import { clusterCommand, type Hints } from "../../cluster-command.ts";
import { tableLines } from "../../output/table.ts";
import type { Session } from "../../session.ts";

const hints: Hints = ({ encryptionKeys }) => ({ "precondition-failed": encryptionKeys.statusHint });

export function addEncryptionKeyCommands(encryption: Command): void {
  const add = (name: string, summary: string, description: string, run: (session: Session) => Promise<void>) =>
    clusterCommand(encryption.command(name).summary(summary).description(description)).run(run, hints);
  add(
    "status",
    "show the cluster's key, and which key each node has",
    "Shows the names and fingerprints of the keys. Exits with an error if a running node has a missing or wrong key.",
    async (session) => {
      const state = await session.operator().encryptionKeys({ signal: session.signal });
      await show(session, state, []);
      if (state.keys.length > 0 && state.nodes.some(({ isUp, opens }) => isUp && !opens))
        session.setExitReason("unsafe");
    },
  );
  add(
    "rotate",
    "finish a change of the key",
    "First restart the nodes one at a time, with the new key in DEPOSITO_ENCRYPTION_KEY and the previous one in " +
      "DEPOSITO_OTHER_ENCRYPTION_KEY. This command then checks that all have the new key, and makes the previous one " +
      "invalid, except for earlier backups. No file is rewritten. Exits with an error if there was nothing to rotate.",
    rotate,
  );
  const command = encryption
    .command("start-over")
    .summary("go on with a new key after the key was lost")
    .description(
      "First restart all nodes with a new key, and keep a copy of any key that it replaces. This command then makes " +
        "the cluster encrypt new files with the new key. Files under the lost key stay, and can be read again if that " +
        "key is found. Until then, the present remotes take no files and no backups.",
    )
    .option("--gone <nodes...>", "go on without these nodes, which are down and will never return");
  clusterCommand(command, { "--gone": "always" }).run(startOver, hints);
}

async function rotate(session: Session): Promise<void> {
  const texts = session.output.texts.encryptionKeys;
  // The response alone does not tell: a retry finds the rotation finished.
  const earlier = await session.operator().encryptionKeys({ signal: session.signal });
  const answer = await session.operator().rotateEncryptionKey({ signal: session.signal });
  const openers = (keys: EncryptionKeysJson["keys"]) => keys.flatMap(({ openedBy }) => openedBy);
  const listed = (keys: readonly NodeKeys["key"][]) => [...new Set(keys.map(keyText))].join(", ");
  const needed = openers(answer.keys);
  const changed = answer.changed || needed.length < openers(earlier.keys).length;
  const state = { ...answer, changed, before: answer.changed ? answer.before : earlier.keys };
  if (!changed) {
    session.setExitReason("failed");
    return await show(session, state, [texts.notRotated(listed(needed)), texts.whyNotRotated]);
  }
  const unneeded = state.nodes
    .flatMap(({ otherKey }) => otherKey ?? [])
    .filter((other) => needed.every(({ fingerprint }) => fingerprint !== other.fingerprint));
  const opensBackups = state.earlierBackups.some(({ reason }) => reason === "earlier-key");
  const advice = opensBackups ? texts.neededByBackups : texts.unneeded;
  await show(session, state, [
    texts.rotated(listed(openers(state.before)), listed(needed)),
    ...(unneeded.length === 0 ? [] : [advice(listed(unneeded))]),
    texts.keepForBackups,
  ]);
}

async function startOver(session: Session, { gone = [] }: { readonly gone?: readonly string[] }): Promise<void> {
  const texts = session.output.texts.encryptionKeys;
  const state = await session.operator().startEncryptionOver({ gone, signal: session.signal });
  await show(session, state, [
    texts.startedOver,
    texts.secretsLost,
    ...(state.closedRemotes ?? []).map(texts.remoteClosed),
  ]);
}

async function show({ output }: Session, state: EncryptionKeysJson, closing: readonly string[]): Promise<void> {
  const texts = output.texts.encryptionKeys;
  const showsErasure = hasErasure(state);
  const rows = state.nodes.map((node) => [
    node.id,
    keyText(node.key),
    keyText(node.otherKey),
    texts.states[nodeKeyState(node, state)],
    ...(showsErasure ? [texts.erasure[node.erasure]] : []),
  ]);
  output.result(state, [
    ...neededKeyLines(state, texts),
    ...(await tableLines(showsErasure ? [...texts.head, texts.erasureHead] : texts.head, rows)),
    ...erasureLines(state, texts),
    ...closing,
  ]);
}
