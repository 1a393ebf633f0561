apiVersion: v2
name: kv
version: 1.0.0
