apiVersion: v2
name: kv
description: Rift's reference node, with volumes, probes and a disruption budget
version: 0.1.0
