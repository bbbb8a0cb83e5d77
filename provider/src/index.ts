export { MailRelay } from "./mail/relay/mailRelay";
export type {
  DkimDomainArgs,
  DnsRecord,
  InboundDomainArgs,
  RecipientTableArgs,
  MailRelayArgs,
  RelayConnectionArgs,
  SmarthostArgs,
  SubmissionArgs,
} from "./mail/relay/relayArgs";
export { SmtpStack } from "./mail/stack/smtpStack";
export type {
  HealthCheckArgs,
  RequiredServiceArgs,
  SmtpStackArgs,
  SmtpStackMember,
  SpoolArgs,
} from "./mail/stack/stackArgs";
export { type Connection } from "./common/connection";
export { type ErrorKind } from "./common/errors";
export {
  type AttributeValue,
  type MemberArgs,
  type ResourceArgs,
  type StandbyKind,
  type Timeouts,
  type TimeoutsArgs,
  type Verify,
  type VerifyArgs,
} from "./engine/sdk/args";
export { type Disruption, type GateArgs, type SurvivalArgs } from "./engine/sdk/args";
export {
  Cluster,
  type ClusterArgs,
  type ClusterCredentials,
  type ClusterNode,
  type ClusterHostArgs,
  type CorosyncOptions,
  type QuorumDeviceArgs,
  type AllowedSenderArgs,
  type WatchdogArgs,
  type TransportArgs,
} from "./machines/cluster/cluster";
export { ClusterProperties, type ClusterPropertiesArgs } from "./resources/settings/clusterProperties";
export { type ConnectionArgs, type HostKeys } from "./engine/sdk/connection";
export { Clone, type CloneArgs } from "./resources/clone/clone";
export { OperationDefaults, ResourceDefaults, type DefaultsArgs } from "./resources/settings/defaults";
export { ColocationConstraint, type ColocationConstraintArgs } from "./resources/constraints/constraints";
export { LocationConstraint, type LocationConstraintArgs } from "./resources/constraints/constraints";
export { OrderConstraint, type OrderConstraintArgs } from "./resources/constraints/constraints";
export { TicketConstraint, type TicketConstraintArgs } from "./resources/constraints/constraints";
export { type ResourceReference } from "./engine/sdk/reference";
export { type ResourceRole, type ResourceSetArgs } from "./engine/sdk/constraint";
export { type AfterArgs, type NodeScoreArgs, type PlacementArgs, type WithArgs } from "./engine/sdk/placementArgs";
export { FloatingIp, type FloatingIpArgs } from "./resources/floatingIp/floatingIp";
export { NodeAttributes, type NodeAttributesArgs } from "./resources/settings/nodeAttributes";
export type { AgentOptions } from "./generated/agentOptions";
export { Primitive, type AgentName, type OptionsOf, type PrimitiveArgs } from "./resources/primitive/primitive";
export { ReplicatedDisk, type ReplicatedDiskArgs } from "./machines/replicatedDisk/replicatedDisk";
export { ResourceGroup, type ResourceGroupArgs } from "./resources/group/resourceGroup";
export { StonithDevice, type StonithDeviceArgs } from "./machines/fencing/stonithDevice";
export { StonithLevel, type StonithLevelArgs } from "./machines/fencing/stonithLevel";
export { AclRole, type AclPermissionArgs, type AclRoleArgs } from "./resources/settings/aclRole";
export { Alert, type AlertArgs, type AlertRecipientArgs } from "./resources/settings/alert";
export { Tag, type TagArgs } from "./resources/settings/tag";
export {
  PostfixConfiguration,
  type PostfixArgs,
  type PostfixConfigurationArgs,
  type PostfixExpectation,
  type PostfixMapArgs,
  type PostfixSetting,
  type PostfixValue,
} from "./mail/configuration/postfixConfiguration";
export { type SynchronizedFileArgs } from "./resources/files/secretFiles";
export {
  SynchronizedFiles,
  type SynchronizedFile,
  type SynchronizedFilesArgs,
} from "./resources/files/synchronizedFiles";
export { SystemdResource, type SystemdResourceArgs } from "./resources/systemd/systemdResource";
