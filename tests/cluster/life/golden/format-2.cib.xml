<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
      <nvpair id="cib-bootstrap-options-migration-limit" name="migration-limit" value="10"/>
      <nvpair id="cib-bootstrap-options-cluster-recheck-inte" name="cluster-recheck-interval" value="5min"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="node-01"/>
    <node id="2" uname="node-02">
      <instance_attributes id="nodes-2">
        <nvpair id="nodes-2-rack" name="rack" value="a"/>
      </instance_attributes>
      <utilization id="nodes-2-utilization">
        <nvpair id="nodes-2-utilization-memory" name="memory" value="4096"/>
      </utilization>
    </node>
    <node id="3" uname="node-03"/>
  </nodes>
  <resources>
    <primitive id="power" class="stonith" type="fence_lab">
      <instance_attributes id="power-instance_attributes">
        <nvpair id="power-instance_attributes-password" name="password" value="canary-of-a-device"/>
        <nvpair id="power-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node-01 node-02 node-03"/>
        <nvpair id="power-instance_attributes-switch" name="switch" value="one"/>
      </instance_attributes>
      <operations>
        <op name="monitor" interval="60s" id="power-monitor-interval-60s"/>
      </operations>
    </primitive>
    <primitive id="spare" class="stonith" type="fence_lab">
      <instance_attributes id="spare-instance_attributes">
        <nvpair id="spare-instance_attributes-password" name="password" value="canary-of-a-device"/>
        <nvpair id="spare-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node-01 node-02 node-03"/>
        <nvpair id="spare-instance_attributes-switch" name="switch" value="spare"/>
      </instance_attributes>
      <operations>
        <op name="monitor" interval="60s" id="spare-monitor-interval-60s"/>
      </operations>
    </primitive>
    <primitive id="worker" class="ocf" type="Dummy" provider="pacemaker">
      <instance_attributes id="worker-instance_attributes">
        <nvpair id="worker-instance_attributes-fake" name="fake" value="one"/>
      </instance_attributes>
      <operations>
        <op name="migrate_from" interval="0s" timeout="20s" id="worker-migrate_from-interval-0s"/>
        <op name="migrate_to" interval="0s" timeout="20s" id="worker-migrate_to-interval-0s"/>
        <op name="monitor" interval="10s" timeout="20s" id="worker-monitor-interval-10s"/>
        <op name="reload" interval="0s" timeout="20s" id="worker-reload-interval-0s"/>
        <op name="reload-agent" interval="0s" timeout="20s" id="worker-reload-agent-interval-0s"/>
        <op name="start" interval="0s" timeout="20s" id="worker-start-interval-0s"/>
        <op name="stop" interval="0s" timeout="20s" id="worker-stop-interval-0s"/>
      </operations>
    </primitive>
    <primitive id="batch" class="ocf" type="Dummy" provider="pacemaker">
      <operations>
        <op name="migrate_from" interval="0s" timeout="20s" id="batch-migrate_from-interval-0s"/>
        <op name="migrate_to" interval="0s" timeout="20s" id="batch-migrate_to-interval-0s"/>
        <op name="monitor" interval="10s" timeout="20s" id="batch-monitor-interval-10s"/>
        <op name="reload" interval="0s" timeout="20s" id="batch-reload-interval-0s"/>
        <op name="reload-agent" interval="0s" timeout="20s" id="batch-reload-agent-interval-0s"/>
        <op name="start" interval="0s" timeout="20s" id="batch-start-interval-0s"/>
        <op name="stop" interval="0s" timeout="20s" id="batch-stop-interval-0s"/>
      </operations>
    </primitive>
    <primitive id="waiting" class="ocf" type="Dummy" provider="pacemaker">
      <meta_attributes id="waiting-meta_attributes">
        <nvpair id="waiting-meta_attributes-pulumi-staged" name="pulumi-staged" value="later"/>
        <nvpair id="waiting-meta_attributes-target-role" name="target-role" value="Stopped"/>
      </meta_attributes>
      <operations>
        <op name="migrate_from" interval="0s" timeout="20s" id="waiting-migrate_from-interval-0s"/>
        <op name="migrate_to" interval="0s" timeout="20s" id="waiting-migrate_to-interval-0s"/>
        <op name="monitor" interval="10s" timeout="20s" id="waiting-monitor-interval-10s"/>
        <op name="reload" interval="0s" timeout="20s" id="waiting-reload-interval-0s"/>
        <op name="reload-agent" interval="0s" timeout="20s" id="waiting-reload-agent-interval-0s"/>
        <op name="start" interval="0s" timeout="20s" id="waiting-start-interval-0s"/>
        <op name="stop" interval="0s" timeout="20s" id="waiting-stop-interval-0s"/>
      </operations>
    </primitive>
    <group id="web">
      <primitive id="web_ip" class="ocf" type="IPaddr2" provider="heartbeat">
        <instance_attributes id="web_ip-instance_attributes">
          <nvpair id="web_ip-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
          <nvpair id="web_ip-instance_attributes-ip" name="ip" value="192.0.2.31"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="30s" id="web_ip-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="20s" id="web_ip-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="web_ip-stop-interval-0s"/>
        </operations>
      </primitive>
      <primitive id="web_service" class="systemd" type="nginx">
        <meta_attributes id="web_service-meta_attributes">
          <nvpair id="web_service-meta_attributes-failure-timeout" name="failure-timeout" value="1h"/>
        </meta_attributes>
        <operations>
          <op name="monitor" interval="30s" id="web_service-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="100s" id="web_service-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="100s" id="web_service-stop-interval-0s"/>
        </operations>
      </primitive>
      <meta_attributes id="web-meta_attributes">
        <nvpair id="web-meta_attributes-priority" name="priority" value="1"/>
      </meta_attributes>
    </group>
    <clone id="cache-clone">
      <primitive id="cache" class="ocf" type="Dummy" provider="pacemaker">
        <operations>
          <op name="migrate_from" interval="0s" timeout="20s" id="cache-migrate_from-interval-0s"/>
          <op name="migrate_to" interval="0s" timeout="20s" id="cache-migrate_to-interval-0s"/>
          <op name="monitor" interval="10s" timeout="20s" id="cache-monitor-interval-10s"/>
          <op name="reload" interval="0s" timeout="20s" id="cache-reload-interval-0s"/>
          <op name="reload-agent" interval="0s" timeout="20s" id="cache-reload-agent-interval-0s"/>
          <op name="start" interval="0s" timeout="20s" id="cache-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="cache-stop-interval-0s"/>
        </operations>
      </primitive>
      <meta_attributes id="cache-clone-meta_attributes">
        <nvpair id="cache-clone-meta_attributes-clone-max" name="clone-max" value="3"/>
      </meta_attributes>
    </clone>
    <group id="smtp-stack">
      <primitive id="smtp_ip" class="ocf" type="IPaddr2" provider="heartbeat">
        <instance_attributes id="smtp_ip-instance_attributes">
          <nvpair id="smtp_ip-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
          <nvpair id="smtp_ip-instance_attributes-ip" name="ip" value="192.0.2.25"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="30s" id="smtp_ip-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="20s" id="smtp_ip-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="smtp_ip-stop-interval-0s"/>
        </operations>
      </primitive>
      <primitive id="smtp_service" class="systemd" type="postfix">
        <operations>
          <op name="monitor" interval="30s" id="smtp_service-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="100s" id="smtp_service-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="100s" id="smtp_service-stop-interval-0s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="power-location" rsc="power" node="node-01" score="100"/>
    <rsc_location id="spare-location" rsc="spare" node="node-02" score="100"/>
    <rsc_ticket id="batch-ticket" ticket="berlin" rsc="batch" loss-policy="stop"/>
    <rsc_colocation id="batch-with-worker" rsc="batch" with-rsc="worker" score="50"/>
    <rsc_location id="worker-location" rsc="worker" node="node-02" score="100"/>
    <rsc_order id="worker-then-batch" first="worker" then="batch" kind="Mandatory"/>
    <rsc_location id="web-location" rsc="web" node="node-03" score="100"/>
    <rsc_location id="smtp-location" rsc="smtp-stack" node="node-01" score="100"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="resource-defaults">
      <nvpair id="resource-defaults-migration-threshold" name="migration-threshold" value="3"/>
    </meta_attributes>
  </rsc_defaults>
  <op_defaults>
    <meta_attributes id="operation-defaults">
      <nvpair id="operation-defaults-timeout" name="timeout" value="60s"/>
    </meta_attributes>
  </op_defaults>
  <alerts>
    <alert id="pager" path="/bin/true">
      <instance_attributes id="pager-instance_attributes">
        <nvpair id="pager-instance_attributes-level" name="level" value="1"/>
      </instance_attributes>
      <recipient id="pager-recipient" value="on-call"/>
    </alert>
  </alerts>
  <acls>
    <acl_role id="readers" description="one">
      <acl_permission id="readers-read" kind="read" xpath="/cib"/>
    </acl_role>
    <acl_target id="operator">
      <role id="readers"/>
    </acl_target>
  </acls>
  <fencing-topology>
    <fencing-level id="first-level" target="node-03" index="1" devices="power"/>
  </fencing-topology>
  <tags>
    <tag id="jobs">
      <obj_ref id="worker"/>
    </tag>
  </tags>
</configuration>
