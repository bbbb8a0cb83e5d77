/** What goes into the base images: their packages, and the scripts that mmdebstrap runs. */

import { join } from "node:path";

import type { LabPlan, NodePlan } from "./plan";

interface Hook {
  readonly phase: "essential" | "customize";
  readonly script: string;
  /** Plain words that follow the path of the new root. */
  readonly args?: readonly string[];
}

export interface Recipe {
  /** The start of the base's folder name. */
  readonly prefix: string;
  /** mmdebstrap's variant. Default "important". */
  readonly variant?: "apt";
  /** How long the build takes. Default "a minute". */
  readonly duration?: string;
  readonly packages: readonly string[];
  readonly hooks: readonly Hook[];
}

const script = (name: string): string => join(__dirname, "recipe", name);

const systemPackages = [
  "systemd",
  "systemd-sysv",
  "dbus",
  "iproute2",
  "iputils-ping",
  "procps",
  "openssh-server",
  "sudo",
];

const clusterPackages = ["pacemaker", "corosync", "pcs", "resource-agents", "pacemaker-cli-utils", "postfix"];

/** A machine with the cluster packages, Postfix, the services that a mail server adds to it, and the tools of the tests. */
export const clusterRecipe: Recipe = {
  prefix: "",
  packages: [
    ...systemPackages,
    ...clusterPackages,
    "swaks",
    "libnet-ssleay-perl",
    "nginx-light",
    "netcat-openbsd",
    "nftables",
    "libxml2-utils",
    "opendkim",
    "amavisd-new",
    "dovecot-core",
  ],
  hooks: [
    { phase: "essential", script: script("essential.sh") },
    { phase: "customize", script: script("customize.sh") },
    { phase: "customize", script: script("mail.sh") },
  ],
};

/** The folder of a bare machine's package source. */
export const packageSource = "/srv/packages";

/** A machine as a cloud provider delivers it: sshd and Python, and none of the cluster packages. */
export const bareRecipe: Recipe = {
  prefix: "bare-",
  packages: [...systemPackages, "python3", "nftables"],
  hooks: [
    { phase: "customize", script: script("bare.sh"), args: [...clusterPackages, "corosync-qdevice", "corosync-qnetd"] },
  ],
};

/** A virtual machine with the cluster packages. sbd is only offered, so it never runs on the host's kernel. */
export const virtualRecipe: Recipe = {
  prefix: "virtual-",
  packages: [
    ...systemPackages,
    ...clusterPackages,
    "corosync-qdevice",
    "drbd-utils",
    "psmisc",
    "udev",
    "kmod",
    "e2fsprogs",
    "dmsetup",
    "nftables",
  ],
  hooks: [
    { phase: "essential", script: script("essential.sh") },
    {
      phase: "customize",
      script: script("offer.sh"),
      args: [packageSource, "sbd", "rsyslog", "nfs-kernel-server", "postgrey"],
    },
    { phase: "customize", script: script("customize.sh") },
    { phase: "customize", script: script("virtual.sh") },
  ],
};

const kernelBuildPackages = ["linux-source", "gcc", "libc6-dev", "make", "flex", "bison", "bc", "xz-utils"];

/** The kernel of the virtual machines, and the C library that it is linked with. Debian's own build has no packet filter. */
export const kernelRecipe: Recipe = {
  prefix: "kernel-",
  variant: "apt",
  duration: "about a quarter of an hour",
  packages: kernelBuildPackages,
  hooks: [{ phase: "customize", script: script("kernel.sh"), args: kernelBuildPackages }],
};

export function recipeOf({ stage }: Pick<LabPlan, "stage">, node?: NodePlan): Recipe {
  if (node?.isVirtual) return virtualRecipe;
  return stage === "bare" ? bareRecipe : clusterRecipe;
}

/** Returns the option of mmdebstrap that runs a hook. A hook with arguments is a shell command. */
export function hookOption({ phase, script, args }: Hook): string {
  const quoted = `'${script.replaceAll("'", `'\\''`)}'`;
  const command = args ? [quoted, '"$1"', ...args].join(" ") : script;
  return `--${phase}-hook=${command}`;
}
