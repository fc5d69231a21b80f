import { MemoryRemote } from "../../test/remote/support/memory-remote.ts";

/** A remote in memory that counts the bytes that it is sent. */
export class CountingRemote extends MemoryRemote {
  sentBytes = 0;

  override put(...args: Parameters<MemoryRemote["put"]>) {
    this.sentBytes += args[1].length;
    return super.put(...args);
  }

  override putPart(...args: Parameters<MemoryRemote["putPart"]>) {
    this.sentBytes += args[3].length;
    return super.putPart(...args);
  }
}
