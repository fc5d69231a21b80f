/** Enables the Node.js compile cache for the `deposito` command, which halves the CPU time of later starts. */

import { enableCompileCache } from "node:module";
import { cacheFolder } from "../profile/app-folders.ts";

/** The cache is kept only in the user's own cache folder, where no other user can plant code. */
export function useCompileCache(): void {
  enableCompileCache(cacheFolder(process.env));
}
