/** Checks that nothing private is among the bytes and names that reach a remote. */

import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { assertCheck } from "./violation.ts";

/** Shorter texts would occur in ciphertext by chance. */
const minSecretBytes = 8;

export class RemotePrivacy {
  /** Indexed by their first bytes, so that one pass finds any of them. */
  readonly #secrets = new Map<number, Map<string, Buffer>>();

  /** `what` names the secret in the violation message. */
  add(what: string, secret: Buffer): void {
    if (secret.length < minSecretBytes) return;
    const head = headAt(secret, 0);
    this.#secrets.set(head, (this.#secrets.get(head) ?? new Map<string, Buffer>()).set(what, secret));
  }

  addFile({ clientId, name, blob }: FileRecord): void {
    this.add(`the name ${name}`, Buffer.from(name));
    for (const id of [clientId, blob.blobId, blob.sha256]) {
      this.add(`${id} of ${name}`, Buffer.from(id));
      this.add(`the bytes of ${id} of ${name}`, Buffer.from(id.replaceAll("-", ""), "hex"));
    }
  }

  check(key: string, body: Uint8Array): void {
    const bytes = Buffer.concat([Buffer.from(key), body]);
    for (let at = 0; at + minSecretBytes <= bytes.length; at += 1) {
      const candidates = this.#secrets.get(headAt(bytes, at));
      if (candidates === undefined) continue;
      for (const [what, secret] of candidates)
        assertCheck("RemoteLearnsNothing", !bytes.subarray(at, at + secret.length).equals(secret), () => {
          return `the remote receives ${what} in ${key}`;
        });
    }
  }
}

function headAt(bytes: Buffer, at: number): number {
  return bytes.readUIntLE(at, 3);
}
