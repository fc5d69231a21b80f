/** The certificate authorities that a node trusts when it connects to a remote, a webhook or the identity provider. */

import tls from "node:tls";

/** Makes this process trust these PEM certificates too, as if they were in `NODE_EXTRA_CA_CERTS`. */
export function trustAuthorities(certificates: readonly string[]): void {
  if (certificates.length > 0) tls.setDefaultCACertificates([...tls.getCACertificates("default"), ...certificates]);
}

/** Trusts `only` if given. Otherwise it adds the system's authorities, which Node leaves out, to this process's. */
export function createTrustContext(only?: string): tls.SecureContext {
  const ca = only ?? [...new Set([...tls.getCACertificates("default"), ...tls.getCACertificates("system")])];
  return tls.createSecureContext({ ca });
}
