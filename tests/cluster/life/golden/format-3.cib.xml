<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
    </cluster_property_set>
    <cluster_property_set id="pulumi-cluster-marks">
      <nvpair id="pulumi-setup-postfixConfiguration-smtp_postfix" name="pulumi-setup-postfixConfiguration-smtp_postfix" value="true"/>
      <nvpair id="pulumi-setup-synchronizedFiles-smtp_check_agent" name="pulumi-setup-synchronizedFiles-smtp_check_agent" value="true"/>
      <nvpair id="pulumi-setup-systemdResource-smtp_service" name="pulumi-setup-systemdResource-smtp_service" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="node-01"/>
    <node id="2" uname="node-02"/>
  </nodes>
  <resources>
    <clone id="smtp_check-clone">
      <primitive id="smtp_check" class="ocf" type="smtp_check" provider="pulumi-pacemaker">
        <instance_attributes id="smtp_check-instance_attributes">
          <nvpair id="smtp_check-instance_attributes-address" name="address" value="smtp_ip"/>
          <nvpair id="smtp_check-instance_attributes-failures" name="failures" value="3"/>
          <nvpair id="smtp_check-instance_attributes-ip" name="ip" value="192.0.2.25"/>
          <nvpair id="smtp_check-instance_attributes-port" name="port" value="25"/>
          <nvpair id="smtp_check-instance_attributes-service" name="service" value="smtp_service"/>
          <nvpair id="smtp_check-instance_attributes-timeout" name="timeout" value="3"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="5s" on-fail="restart" timeout="143s" id="smtp_check-monitor-interval-5s"/>
          <op name="start" on-fail="restart" interval="0s" id="smtp_check-start-interval-0s"/>
          <op name="stop" on-fail="ignore" interval="0s" id="smtp_check-stop-interval-0s"/>
        </operations>
      </primitive>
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
      <primitive id="smtp_service" class="systemd" type="postfix@-">
        <operations>
          <op name="monitor" interval="30s" id="smtp_service-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="100" id="smtp_service-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="100" id="smtp_service-stop-interval-0s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="location-smtp_check-banned" rsc="smtp_ip">
      <rule id="location-smtp_check-banned-rule" boolean-op="and" score="-INFINITY">
        <expression id="location-smtp_check-banned-rule-expr" attribute="smtp_check" operation="eq" value="banned"/>
      </rule>
    </rsc_location>
    <rsc_location id="smtp-location" rsc="smtp-stack" node="node-01" score="100"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="build-resource-defaults" score="-INFINITY">
      <nvpair id="build-resource-defaults-resource-stickiness" name="resource-stickiness" value="1"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
