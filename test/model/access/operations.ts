/** All operations that a key can try, by the names that steps use. */
import { adminOperations } from "./admin-operations.ts";
import { httpOperations } from "./http-operations.ts";
import type { Operation } from "./operation.ts";
import { s3Operations } from "./s3-operations.ts";

export const operations: ReadonlyMap<string, Operation> = new Map(
  Object.entries({ ...httpOperations, ...s3Operations, ...adminOperations }),
);

export function operationNamed(name: string): Operation {
  const operation = operations.get(name);
  if (operation === undefined) throw new Error(`no operation is named ${name}`);
  return operation;
}
