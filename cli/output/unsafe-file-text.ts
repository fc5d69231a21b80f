import type { UnsafeFileJson } from "../../client/index.ts";
import { presentReplicas } from "../remote/replica-status.ts";
import { sizeText } from "./format.ts";
import type { Output } from "./output.ts";

/** One line for a file that is not safe: how it is, its replicas, its size, and its name, or whose it is and what the nodes call its bytes. */
export function unsafeFileText(file: UnsafeFileJson, output: Output): string {
  const { texts } = output;
  const { state, size, replicas, client, blob, unfinished } = file;
  const { name = `${client} ${blob}${unfinished ? ` (${texts.unfinishedUpload})` : ""}` } = file;
  const text = texts.fileStates[state];
  const styledState = state === "safe" ? text : output.styled(state === "lost" ? "red" : "yellow", text);
  return `${styledState}  ${presentReplicas(file)}/${replicas}  ${sizeText(size, texts.locale)}  ${name}`;
}
