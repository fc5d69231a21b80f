/** The systemd unit that runs a node as a sandboxed service, for `deposito init` and cluster-config/deposito.service. */

/** The file that `deposito init` writes: a template unit for all nodes: `deposito@n1` runs node n1. */
export const unitName = "deposito@.service";

/**
 * `MemoryDenyWriteExecute` is not set, because the JavaScript JIT needs memory that is both writable and executable.
 * The account is permanent rather than a `DynamicUser`, because it owns the data.
 */
export function systemdUnit(command: string): string {
  return `[Unit]
Description=deposito file store (%N)
Wants=network-online.target
After=network-online.target

[Service]
User=deposito
EnvironmentFile=/etc/deposito/secrets.env
ExecStart=${command}
Restart=always
RestartSec=5
# Exit code 9: the node was removed from its cluster.
RestartPreventExitStatus=9
LimitNOFILE=65536

# Only /var/lib/deposito and /var/log/deposito are writable. Name other disks in ReadWritePaths=.
StateDirectory=deposito
StateDirectoryMode=0700
LogsDirectory=deposito
LogsDirectoryMode=0750
UMask=0077

CapabilityBoundingSet=
LockPersonality=yes
NoNewPrivileges=yes
PrivateDevices=yes
PrivateTmp=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHome=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectProc=invisible
ProtectSystem=strict
RemoveIPC=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
`;
}
