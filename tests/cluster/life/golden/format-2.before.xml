<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
      <nvpair id="cib-bootstrap-options-migration-limit" name="migration-limit" value="7"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="node-01"/>
    <node id="2" uname="node-02">
      <instance_attributes id="nodes-2">
        <nvpair id="nodes-2-rack" name="rack" value="original"/>
      </instance_attributes>
    </node>
    <node id="3" uname="node-03"/>
  </nodes>
  <resources/>
  <constraints/>
</configuration>
