/** One-shot disk faults, each of which fires at the next matching operation. */

export interface ArmedFault {
  readonly on: "sync" | "write" | "misdirect";
  /** A substring of the path of the file or LevelDB. The empty string matches everything. */
  readonly path: string;
}

export class ArmedFaults {
  readonly #armed: ArmedFault[] = [];

  arm(fault: ArmedFault): void {
    this.#armed.push(fault);
  }

  clear(): void {
    this.#armed.length = 0;
  }

  /** Consumes a matching fault, and returns whether there was one. */
  take(on: ArmedFault["on"], path: string): boolean {
    const index = this.#armed.findIndex((fault) => fault.on === on && path.includes(fault.path));
    if (index >= 0) this.#armed.splice(index, 1);
    return index >= 0;
  }
}

/** Creates an error like that of a failed system call. */
export function systemError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}
