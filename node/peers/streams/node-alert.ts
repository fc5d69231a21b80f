/**
 * An alert is a fault that only one node can see, and only an operator can fix. It travels in that node's status, so
 * that every node lists it as a problem. Codes and field names are part of the wire format.
 */

import { z } from "zod";

const [text, texts] = [z.string(), z.array(z.string()).readonly()];

/** `message` is the line for the log, `/readyz` and `trouble`. */
const alert = <const Code extends string, Fields extends z.ZodRawShape>(code: Code, fields: Fields) =>
  z.object({ code: z.literal(code), message: text, ...fields });

export const nodeAlert = z.discriminatedUnion("code", [
  alert("node-refused", { reason: text }),
  alert("voters-damaged", { nodes: texts }),
  /** `isMajorityGone`: the other voters are no majority, even if all of them run. */
  alert("voters-blank", { nodes: texts, isMajorityGone: z.boolean() }),
  alert("node-rolled-back", { node: text }),
  alert("node-duplicated", { node: text }),
  /** Two stores claim the address of `node`. */
  alert("rival-store", { node: text }),
  /** `machine` is an entry of a list of peers. Clients see `message`, so that does not name it. */
  alert("other-store", { machine: text }),
  alert("listed-machine-refuses", { machine: text }),
  alert("minio-still-writes", { path: text, folder: text }),
  alert("disk-unused", { path: text }),
]);

export type NodeAlert = Readonly<z.output<typeof nodeAlert>>;
