/** Marks an answer about a prefix under which the caller may not list every name. */

import type { ServerResponse } from "node:http";
import type { PartialMark } from "../../../../client/wire.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { fixedFolders, hasWholeFolders, listsWhole } from "../../../service/request/scan-scope.ts";

export function partialMark(grant: Grant, prefix: string): PartialMark {
  if (listsWhole(grant, prefix)) return {};
  return {
    isPartial: true,
    fixedFolders: fixedFolders(grant, prefix),
    hasWholeFolders: hasWholeFolders(grant, prefix),
  };
}

/** For an answer that is not JSON. */
export function setPartialHeader(response: ServerResponse, grant: Grant, prefix: string): void {
  if (!listsWhole(grant, prefix)) response.setHeader("Deposito-Partial", "true");
}
