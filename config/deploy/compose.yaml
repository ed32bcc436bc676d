# Three peers on one machine. They need the image from the Dockerfile and a key file; runtime/docs/operate/install.md has the steps.
name: mesh

x-peer: &peer
  image: mesh
  pull_policy: never
  init: true
  restart: unless-stopped
  # Longer than mesh.node.grace-period, mesh.node.leave-timeout and the hook before-stop together.
  stop_grace_period: 90s
  mem_limit: 1g
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  secrets:
    - { source: keys, target: /etc/mesh/peer.pem }
  # Each peer adds its names to this command.
  entrypoint:
    - mesh
    - up
    - --config=/opt/mesh/config/deploy/container.conf
    - --secure=/etc/mesh/peer.pem
    - --seeds=mesh-0:7600,mesh-1:7600,mesh-2:7600
    - --expect=3

services:
  mesh-0:
    <<: *peer
    command: [--name=mesh-0, --host=mesh-0]
    ports: ["127.0.0.1:7070:7070"]
    volumes: ["data-0:/var/lib/mesh"]
  mesh-1:
    <<: *peer
    command: [--name=mesh-1, --host=mesh-1]
    ports: ["127.0.0.1:7071:7070"]
    volumes: ["data-1:/var/lib/mesh"]
  mesh-2:
    <<: *peer
    command: [--name=mesh-2, --host=mesh-2]
    ports: ["127.0.0.1:7072:7070"]
    volumes: ["data-2:/var/lib/mesh"]

volumes:
  data-0:
  data-1:
  data-2:

secrets:
  keys:
    file: ../../mesh-keys/peer.pem
