/** Says what a test process is waiting for, before `test.ts` kills it. If it says nothing, its event loop is blocked. */

import { access } from "node:fs/promises";
import { afterEach } from "node:test";

const stallMs = 300_000;

export function reportStalls(): void {
  const timer = setTimeout(() => {
    console.error(`No test has ended for ${stallMs / 1000} s. Pending: ${process.getActiveResourcesInfo().join(", ")}`);
    // This also resumes a job whose wake-up the C library has lost, as glibc before 2.41 can (its bug 25847).
    void access(import.meta.filename).then(() => console.error("The thread pool answers."));
  }, stallMs).unref();
  afterEach(() => void timer.refresh());
}
