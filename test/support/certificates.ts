/** Issues TLS certificates for tests, using openssl. */

import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { CertificateFiles } from "../../node/config/certificate.ts";

/** The skip reason for tests that need certificates; false if they can run. */
export const lacksOpenssl =
  spawnSync("openssl", ["version"]).status === 0 ? false : "NOT RUN: there is no openssl to make certificates with";

export interface CertificateOptions {
  /** In the syntax of `subjectAltName`. */
  readonly names?: string | undefined;
  /** Days until it expires; negative for an expired certificate. */
  readonly days?: number | undefined;
}

const localNames = "DNS:localhost,IP:127.0.0.1,IP:::1";

/** A typical private CA: clients trust the root, which signs an intermediate, which signs server certificates. */
export class TestAuthority {
  /** The root's certificate, for clients. */
  readonly caFile: string;
  readonly #folder: string;
  #issued = 0;

  constructor(folder: string) {
    this.#folder = folder;
    this.caFile = this.#path("root.pem");
    this.#write(localNames);
    const root = ["req", "-x509", "-config", "openssl.cnf", "-extensions", "authority", "-days", "3650"];
    this.#run([...root, "-subj", "/CN=Test root", ...newKey("root.key"), "-out", "root.pem"]);
    this.#request("intermediate", "Test intermediate");
    this.#sign("intermediate", "root", "authority", 1000);
  }

  /** Writes a new key and its certificate chain to separate files. */
  issue({ names = localNames, days = 90 }: CertificateOptions = {}): CertificateFiles {
    const name = `server-${++this.#issued}`;
    this.#write(names);
    this.#request(name, "Test server");
    this.#sign(name, "intermediate", "server", days);
    const certificate = this.#path(`${name}.pem`);
    writeFileSync(certificate, readFileSync(this.#path("intermediate.pem")), { flag: "a" });
    return { certificate, key: this.#path(`${name}.key`) };
  }

  #request(name: string, subject: string): void {
    const request = ["req", "-new", "-config", "openssl.cnf", "-subj", `/CN=${subject}`];
    this.#run([...request, ...newKey(`${name}.key`), "-out", `${name}.csr`]);
  }

  #sign(name: string, by: string, kind: "authority" | "server", days: number): void {
    const signed = ["x509", "-req", "-in", `${name}.csr`, "-CA", `${by}.pem`, "-CAkey", `${by}.key`];
    const options = ["-set_serial", String(Date.now()), "-days", String(days), "-extfile", "openssl.cnf"];
    this.#run([...signed, ...options, "-extensions", kind, "-out", `${name}.pem`]);
  }

  #write(names: string): void {
    const authority = "[authority]\nbasicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign\n";
    const server = `[server]\nbasicConstraints=CA:FALSE\nextendedKeyUsage=serverAuth\nsubjectAltName=${names}\n`;
    writeFileSync(this.#path("openssl.cnf"), `[req]\ndistinguished_name=subject\n[subject]\n${authority}${server}`);
  }

  #run(args: readonly string[]): void {
    execFileSync("openssl", args, { cwd: this.#folder, stdio: "pipe" });
  }

  #path(name: string): string {
    return join(this.#folder, name);
  }
}

function newKey(file: string): readonly string[] {
  return ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", file];
}
