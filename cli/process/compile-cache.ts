import { enableCompileCache } from "node:module";
import { cacheFolder } from "../profile/app-folders.ts";

/**
 * Keeps compiled code for the next start, which then takes half the processor time. It is kept only below the user's own home,
 * where no other user can plant code.
 */
export function useCompileCache(): void {
  enableCompileCache(cacheFolder(process.env));
}
