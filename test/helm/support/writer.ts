/** An application's pod, which stores numbered objects through the chart's Service for as long as it runs. */

import assert from "node:assert/strict";
import { type Namespace, waitUntil } from "./control-plane.ts";
import type { Kubelet } from "./kubelet.ts";

export interface Writer {
  /** Resolves when `count` further writes have been acknowledged. */
  writes(count: number): Promise<void>;
  /** Reads every object whose write was acknowledged. */
  assertNothingIsLost(): Promise<void>;
  /** Runs curl in its pod, with trust in the store's certificate, and returns the output. */
  curl(...args: readonly string[]): Promise<string>;
}

export interface WriterOptions {
  readonly bucketUrl: string;
  /** `id:secret` */
  readonly key: string;
  /** The Secret with ca.crt. */
  readonly tlsSecret: string;
}

const script = `for ((n = 1; ; n++)); do
  "$@" --fail --max-time 10 --request PUT --data-binary "object $n" "$BUCKET/$n" 2>/dev/null && echo "$n"
  sleep 0.3
done`;

export async function startWriter(namespace: Namespace, kubelet: Kubelet, options: WriterOptions): Promise<Writer> {
  const { bucketUrl, key, tlsSecret } = options;
  const curl = ["curl", "--silent", "--show-error", "--cacert", "/tls/ca.crt"];
  const signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", key, "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"];
  const container = {
    name: "writer",
    image: "deposito",
    command: ["bash", "-c", script, "bash", ...curl, ...signed].map((word) => word.split("$").join("$$")),
    env: [{ name: "BUCKET", value: bucketUrl }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name: "tls", mountPath: "/tls" }],
  };
  const ids = { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 };
  await namespace.send("POST", "pods", "", {
    metadata: { name: "writer" },
    spec: {
      automountServiceAccountToken: false,
      securityContext: { ...ids, seccompProfile: { type: "RuntimeDefault" } },
      containers: [container],
      volumes: [{ name: "tls", secret: { secretName: tlsSecret } }],
    },
  });
  const pod = await kubelet.waitUntilRunning("writer");
  const acknowledged = () => pod.output().split("\n").slice(0, -1);
  const run = async (...args: readonly string[]) => (await pod.exec(...curl, ...args)).output;
  return {
    curl: run,
    async writes(count) {
      const wanted = acknowledged().length + count;
      await waitUntil(`${count} more writes are acknowledged`, () => acknowledged().length >= wanted);
    },
    async assertNothingIsLost() {
      let unread = acknowledged();
      // A request may fail while a leader is elected, but no answer may say that an object is absent or another.
      await waitUntil("every acknowledged object is read", async () => {
        const output = await run(
          ...signed,
          "--write-out",
          " %{http_code}\n",
          ...unread.map((n) => `${bucketUrl}/${n}`),
        );
        assert.doesNotMatch(output, / 40\d$/m);
        const lines = output.split("\n");
        const read = new Set(lines.filter((line) => line.endsWith(" 200")));
        const left = unread.filter((n) => !read.has(`object ${n} 200`));
        assert.equal(unread.length - left.length, read.size, output);
        unread = left;
        return unread.length === 0;
      });
    },
  };
}
