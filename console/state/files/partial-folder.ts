/** The outcome of an action on a folder in which the key may not list every name: it has covered only the others. */

export class PartialFolder extends Error {
  readonly folder: string;

  constructor(folder: string) {
    super(`only a part of ${folder || "/"} may be listed`);
    this.folder = folder;
  }
}
