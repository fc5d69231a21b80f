/** Formats a file that is lost or lacks replicas, as listed by `deposito status --files`. */

import { sizeText } from "../../client/display/sizes.ts";
import { fileLabelKey } from "../../client/display/state-labels.ts";
import type { UnsafeFileJson } from "../../client/index.ts";
import { presentReplicas } from "../stored-files/replica-status.ts";
import type { Output } from "./output.ts";

/**
 * Returns one line with the file's health, replica count, size and name. If the name is not available, the client and
 * blob ids replace it.
 */
export function unsafeFileText(file: UnsafeFileJson, output: Output): string {
  const { texts } = output;
  const { state, size, replicas, client, blob, unfinished, earlier, name = `${client} ${blob}` } = file;
  const kind = unfinished ? ` (${texts.unfinishedUpload})` : earlier ? ` (${texts.earlierVersion})` : "";
  const text = texts.fileStates[fileLabelKey(file)];
  const styledState = state === "safe" ? text : output.styled(state === "lost" ? "red" : "yellow", text);
  return `${styledState}  ${presentReplicas(file)}/${replicas}  ${sizeText(size, texts.locale)}  ${name}${kind}`;
}
