<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="rift.night" tests="7" failures="2" errors="3" skipped="1" time="420.000">
    <properties>
      <property name="verdict" value="invalid"></property>
      <property name="reason" value="2 of 5 runs violated a guarantee (1 finding)."></property>
      <property name="system" value="node"></property>
      <property name="seed" value="7"></property>
      <property name="runs" value="7 runs: 1 valid, 2 invalid, 2 unknown, 1 interrupted, 1 could not run"></property>
      <property name="made in" value="7m0s, 60.0 runs/hour"></property>
      <property name="state" value="stopped early; can be resumed"></property>
      <property name="resumed" value="1 time"></property>
      <property name="previous" value="last-night"></property>
      <property name="asked for" value="rate=150, time=8h0m0s"></property>
      <property name="started" value="2026-12-17 01:00:00 UTC"></property>
      <property name="rift" value="v0.1.0"></property>
    </properties>
    <testcase name="run 1: set, seed 100" classname="rift.night.set" time="58.000">
      <system-out>Nothing was lost.</system-out>
    </testcase>
    <testcase name="run 2: register, seed 101" classname="rift.night.register" time="58.000">
      <failure message="linearizable (stale-read)" type="invalid"><![CDATA[
n2 returned 3 for a read.
# Replay, in the soak’s directory
rift replay 20261217T010100.000-1
# Rerun anywhere, with only your checkout; on real nodes the timing varies
rift run --workload register
]]></failure>
    </testcase>
    <testcase name="run 3: register, seed 102" classname="rift.night.register" time="58.000">
      <failure message="linearizable (stale-read)" type="invalid"><![CDATA[
n4 returned 9 for a read.
# Replay, in the soak’s directory
rift replay 20261217T010200.000-1
# Rerun anywhere, with only your checkout; on real nodes the timing varies
rift run --workload register
]]></failure>
    </testcase>
    <testcase name="run 4: set, seed 103" classname="rift.night.set" time="58.000">
      <error message="only 12 operations succeeded" type="unknown"><![CDATA[
only 12 operations succeeded
# Rerun anywhere, with only your checkout; on real nodes the timing varies
rift run --workload set
]]></error>
    </testcase>
    <testcase name="run 5: bank, seed 104" classname="rift.night.bank" time="58.000">
      <error message="only 7 operations succeeded" type="unknown"><![CDATA[
only 7 operations succeeded
# Rerun anywhere, with only your checkout; on real nodes the timing varies
rift run --workload bank
]]></error>
    </testcase>
    <testcase name="run 6: bank, seed 105" classname="rift.night.bank" time="58.000">
      <error message="Docker does not respond" type="unmade"><![CDATA[
Docker does not respond
# Rerun anywhere, with only your checkout; on real nodes the timing varies
rift run --workload bank
]]></error>
    </testcase>
    <testcase name="run 7: bank, seed 106" classname="rift.night.bank" time="58.000">
      <skipped message="the run ended before its final phase" type="interrupted"></skipped>
    </testcase>
  </testsuite>
</testsuites>
