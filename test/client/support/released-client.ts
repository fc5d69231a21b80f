/**
 * The client library and the response schemas of release 0.3.0. `released/client-0.3.0.br` is a Brotli-compressed
 * CommonJS bundle of that release's `client/` (`rolldown --format cjs --minify --external zod`).
 */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { compileFunction } from "node:vm";
import { brotliDecompressSync } from "node:zlib";
import type { ZodType } from "zod";
import type { DepositoClient, OperatorClient } from "../../../client/index.ts";

/** The classes have today's types, of which the release implements a subset. */
export interface ReleasedClient {
  readonly DepositoClient: typeof DepositoClient;
  readonly OperatorClient: typeof OperatorClient;
  readonly clusterStatus: ZodType;
  readonly fileRecord: ZodType;
  readonly recordPage: ZodType;
  readonly whatIf: ZodType;
}

export function loadReleasedClient(): ReleasedClient {
  const bundle = brotliDecompressSync(readFileSync(new URL("../released/client-0.3.0.br", import.meta.url)));
  const exports = {};
  compileFunction(bundle.toString(), ["exports", "require"])(exports, createRequire(import.meta.url));
  return exports as ReleasedClient;
}
