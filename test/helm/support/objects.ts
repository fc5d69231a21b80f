/** The fields of Kubernetes' objects that the chart's tests read. */

export interface KubernetesObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly generation?: number;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
    readonly deletionGracePeriodSeconds?: number;
  };
}

/** A ConfigMap, or a Secret, whose values are in base64. */
export interface Data extends KubernetesObject {
  readonly data: Readonly<Record<string, string>>;
}

export interface KeyReference {
  readonly name: string;
  readonly key: string;
}

type ProbeAction =
  | { readonly httpGet: { readonly path: string; readonly port: string; readonly scheme: string } }
  | { readonly exec: { readonly command: readonly string[] } };

export type Probe = ProbeAction & {
  readonly periodSeconds: number;
  readonly timeoutSeconds: number;
  readonly failureThreshold: number;
};

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly secretKeyRef: KeyReference };
  }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: boolean }[];
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } };
}

export interface Projection {
  readonly name: string;
  readonly items?: readonly { readonly key: string; readonly path: string }[] | undefined;
}

export interface Volume {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly configMap?: Projection;
  readonly secret?: Pick<Projection, "items"> & { readonly secretName: string };
  readonly projected?: {
    readonly sources: readonly { readonly configMap?: Projection; readonly secret?: Projection }[];
  };
}

export interface Pod extends KubernetesObject {
  readonly spec: {
    readonly hostname?: string;
    readonly subdomain?: string;
    readonly restartPolicy: "Always" | "Never";
    readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number; readonly fsGroup: number };
    readonly containers: readonly [Container];
    readonly volumes: readonly Volume[];
  };
}

export interface StatefulSet extends KubernetesObject {
  readonly spec: { readonly replicas: number; readonly template: Pick<Pod, "spec"> };
  readonly status: {
    readonly observedGeneration?: number;
    readonly replicas: number;
    readonly readyReplicas?: number;
    readonly updatedReplicas?: number;
  };
}

export interface Service extends KubernetesObject {
  readonly spec: {
    readonly clusterIP: string;
    readonly publishNotReadyAddresses?: boolean;
    readonly selector: Readonly<Record<string, string>>;
  };
}

export interface ServiceMonitor extends KubernetesObject {
  readonly spec: {
    readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
    readonly endpoints: readonly [
      {
        readonly port: string;
        readonly path: string;
        readonly scheme: string;
        readonly authorization: { readonly credentials: KeyReference };
        readonly tlsConfig: { readonly serverName: string };
      },
    ];
  };
}

export function matches(selector: Readonly<Record<string, string>>, { metadata }: KubernetesObject): boolean {
  return Object.entries(selector).every(([label, value]) => metadata.labels?.[label] === value);
}
