/** The systemd unit that `deposito init` generates to run a node as a sandboxed service. */

/** A template unit for all nodes: `deposito@n1` runs node n1. */
export const unitName = "deposito@.service";

/**
 * `MemoryDenyWriteExecute` is not set, because the JavaScript JIT needs memory that is both writable and executable.
 * The account is permanent rather than a `DynamicUser`, because it owns the data.
 */
export const systemdUnit = `[Unit]
Description=deposito, node %i
Wants=network-online.target
After=network-online.target

[Service]
User=deposito
EnvironmentFile=/etc/deposito/secrets.env
ExecStart=deposito serve --config /etc/deposito/cluster.json --node %i
Restart=always
RestartSec=5
# Exit code 9: the node was removed from its cluster.
RestartPreventExitStatus=9
LimitNOFILE=65536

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
