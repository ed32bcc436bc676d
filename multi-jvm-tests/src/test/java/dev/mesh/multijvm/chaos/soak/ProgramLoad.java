package dev.mesh.multijvm.chaos.soak;

import static java.util.stream.Collectors.joining;

import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.multijvm.judge.Finding;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Generator;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.stages.Peers;
import dev.mesh.multijvm.judge.world.Breach;
import dev.mesh.multijvm.judge.world.Log;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Keeps a program of the judge running in each dialect, with workers at three peers. */
final class ProgramLoad {
  private static final Duration PAUSE = Duration.ofSeconds(3);

  private final Findings findings;
  private final Clients clients;
  private final Peers peers;

  /** Starts the plays. Their callers use the peer that no fault hits, and their workers others. */
  ProgramLoad(SoakMesh mesh, Findings findings, long seed) {
    List<URI> urls = mesh.addresses().stream().map(it -> it.base()).toList();
    MeshClient spared = new MeshClient(urls.subList(0, 1), Credentials.NONE, Caller.PATIENCE);
    String workerUrls = urls.subList(1, 4).stream().map(URI::toString).collect(joining(","));
    this.findings = findings;
    this.clients = new Clients(findings);
    this.peers = new Peers(new RemoteMesh(spared), workerUrls, true);
    AtomicLong seeds = new AtomicLong(seed * 1_000_000);
    for (Dialect dialect : Dialect.values()) {
      clients.repeat("programs", PAUSE, () -> play(seeds.getAndIncrement(), dialect));
    }
  }

  private void play(long seed, Dialect dialect) {
    Node program = Generator.draw(seed);
    if (Generator.isLarge(program)) {
      return; // it could outlast the retention of its first tasks
    }
    Log log = peers.play(program, dialect);
    findings.count("programs in " + dialect.word(), 1);
    List<Breach> breaches = Finding.unexpectedIn(log);
    if (!breaches.isEmpty()) {
      findings.note(program + "\n" + log);
      findings.violation("seed %d in %s: %s".formatted(seed, dialect.word(), breaches));
    }
  }

  /** Waits for the open plays. */
  void finish() throws InterruptedException {
    try (peers) {
      clients.stop();
    }
  }
}
