/** This is no tar archive, or it ends in the middle. */
export class TarError extends Error {
  override readonly name = "TarError";
}
