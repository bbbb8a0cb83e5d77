export { MailRelay } from "./sdk/components/mailRelay";
export type {
  DkimDomainArgs,
  DnsRecord,
  InboundDomainArgs,
  RecipientTableArgs,
  MailRelayArgs,
  RelayConnectionArgs,
  SmarthostArgs,
  SubmissionArgs,
} from "./sdk/components/relayArgs";
export { SmtpStack } from "./sdk/components/smtpStack";
export type {
  HealthCheckArgs,
  RequiredServiceArgs,
  SmtpStackArgs,
  SmtpStackMember,
  SpoolArgs,
} from "./sdk/components/stackArgs";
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
} from "./sdk/args";
export { type Disruption, type GateArgs, type SurvivalArgs } from "./sdk/disruption";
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
} from "./sdk/cluster";
export { ClusterProperties, type ClusterPropertiesArgs } from "./sdk/clusterProperties";
export { type ConnectionArgs, type HostKeys } from "./sdk/connection";
export { Clone, type CloneArgs } from "./sdk/clone";
export { OperationDefaults, ResourceDefaults, type DefaultsArgs } from "./sdk/defaults";
export { ColocationConstraint, type ColocationConstraintArgs } from "./sdk/colocationConstraint";
export { LocationConstraint, type LocationConstraintArgs } from "./sdk/locationConstraint";
export { OrderConstraint, type OrderConstraintArgs } from "./sdk/orderConstraint";
export { TicketConstraint, type TicketConstraintArgs } from "./sdk/ticketConstraint";
export { type ResourceReference } from "./sdk/reference";
export { type ResourceRole, type ResourceSetArgs } from "./sdk/constraint";
export { type AfterArgs, type NodeScoreArgs, type PlacementArgs, type WithArgs } from "./sdk/placementArgs";
export { FloatingIp, type FloatingIpArgs } from "./sdk/floatingIp";
export { NodeAttributes, type NodeAttributesArgs } from "./sdk/nodeAttributes";
export type { AgentOptions } from "./sdk/agentOptions";
export { Primitive, type AgentName, type OptionsOf, type PrimitiveArgs } from "./sdk/primitive";
export { ReplicatedDisk, type ReplicatedDiskArgs } from "./sdk/replicatedDisk";
export { ResourceGroup, type ResourceGroupArgs } from "./sdk/resourceGroup";
export { StonithDevice, type StonithDeviceArgs } from "./sdk/stonithDevice";
export { StonithLevel, type StonithLevelArgs } from "./sdk/stonithLevel";
export { AclRole, type AclPermissionArgs, type AclRoleArgs } from "./sdk/aclRole";
export { Alert, type AlertArgs, type AlertRecipientArgs } from "./sdk/alert";
export { Tag, type TagArgs } from "./sdk/tag";
export {
  PostfixConfiguration,
  type PostfixArgs,
  type PostfixConfigurationArgs,
  type PostfixExpectation,
  type PostfixMapArgs,
  type PostfixSetting,
  type PostfixValue,
} from "./sdk/postfixConfiguration";
export { type SynchronizedFileArgs } from "./sdk/secretFiles";
export { SynchronizedFiles, type SynchronizedFile, type SynchronizedFilesArgs } from "./sdk/synchronizedFiles";
export { SystemdResource, type SystemdResourceArgs } from "./sdk/systemdResource";
