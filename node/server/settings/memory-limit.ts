/** Finds how much memory a server may use, and divides it among its nodes. `base/memory-budgets.ts` spends it. */

import { keepDecimalPoint, parseSize, sizeAdvice } from "../../../client/display/typed-size.ts";
import { ampleBytes, type MemoryLimit, minNodeBytes } from "../../base/memory-budgets.ts";
import { refusal } from "../refusal.ts";
import type { Variables } from "./variables.ts";

export const memoryLimitVariable = "DEPOSITO_MEMORY_LIMIT";

const mebibyte = 1 << 20;
/** For the process that starts several nodes. */
const supervisorBytes = 64 * mebibyte;

/**
 * Returns the lower of the setting and the container's limit, or undefined if there is neither.
 * @throws {DepositoError} `config-invalid`
 */
export function readMemoryLimit(
  variables: Variables,
  containerBytes = process.constrainedMemory(),
): MemoryLimit | undefined {
  const text = variables[memoryLimitVariable];
  const doubt: { warning?: string } = {};
  const setBytes = text
    ? parseSize(
        keepDecimalPoint(memoryLimitVariable, text, (warning) => {
          doubt.warning = warning;
        }),
      )
    : Number.POSITIVE_INFINITY;
  if (setBytes === undefined || setBytes < mebibyte)
    throw refusal(
      `${memoryLimitVariable} is ${text}: write ${sizeAdvice(text ?? "", "a size such as 256MiB or 1GiB")}, or unset it`,
    );
  // Without a limit, the system reports 0 or a number near 2 ** 64.
  const limitBytes = Math.min(setBytes, containerBytes || Number.POSITIVE_INFINITY);
  return Number.isSafeInteger(limitBytes) ? { sizeBytes: limitBytes, isChosen: Boolean(text), ...doubt } : undefined;
}

/** The limit of each of the nodes that one supervisor starts. */
export function shareOfMemory(limit: MemoryLimit | undefined, nodes: number): MemoryLimit | undefined {
  return limit && { ...limit, sizeBytes: Math.max(mebibyte, Math.floor((limit.sizeBytes - supervisorBytes) / nodes)) };
}

/** The limits at which each node of a server withstands an overload, and at which its budgets have their full size. */
export function memoryForDisks(disks: number): { readonly leastMebibytes: number; readonly ampleMebibytes: number } {
  const total = (nodeBytes: number) => (disks * nodeBytes + (disks > 1 ? supervisorBytes : 0)) / mebibyte;
  return { leastMebibytes: total(minNodeBytes), ampleMebibytes: total(ampleBytes) };
}

/** Too low a limit is not refused, because a node under a light load needs much less. */
export function lowMemoryWarning(limit: MemoryLimit | undefined): string | undefined {
  if (limit === undefined || limit.sizeBytes >= minNodeBytes) return undefined;
  const [given, needed] = [limit.sizeBytes, minNodeBytes].map((bytes) => Math.floor(bytes / mebibyte));
  return `this node has ${given} MiB of memory, but may need ${needed} MiB under load: raise the container's limit or ${memoryLimitVariable}`;
}
