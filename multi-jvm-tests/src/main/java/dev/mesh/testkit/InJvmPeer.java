package dev.mesh.testkit;

import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import dev.mesh.Mesh;
import dev.mesh.cli.node.MeshNode;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** A peer that runs in the test's JVM. */
final class InJvmPeer implements TestPeer {
  private final Config config;
  private final Consumer<Boolean> setUnplugged;
  private volatile Optional<MeshNode> node = Optional.empty();

  /**
   * @param setUnplugged takes the peer off the network, or connects it again
   */
  InJvmPeer(Config settings, Consumer<Boolean> setUnplugged) {
    this.config = MeshNode.configuration(settings);
    this.setUnplugged = setUnplugged;
  }

  Mesh mesh() {
    return node.flatMap(MeshNode::mesh)
        .orElseThrow(() ->
            new IllegalStateException(
                name() + " has no actor system now; start it, and wait until it is healthy"));
  }

  @Override
  public String name() {
    return config.getString("mesh.peer-name");
  }

  @Override
  public PeerAddress address() {
    return PeerAddress.local(config.getInt("mesh.http.port"));
  }

  @Override
  public TestClient client() {
    return new TestClient(address());
  }

  @Override
  public Path executionLog() {
    return Path.of(config.getString("mesh.tasks.execution-log"));
  }

  @Override
  public void start() {
    if (node.isPresent()) {
      throw new IllegalStateException(name() + " is already running");
    }
    setUnplugged.accept(false);
    node = Optional.of(MeshNode.start(config));
  }

  @Override
  public void awaitHealth(String wanted) {
    await(name() + " is " + wanted)
        .atMost(TIMEOUT)
        .until(client()::health, Optional.of(wanted)::equals);
  }

  /** Unplugs the peer first, so that the other peers get no message about its shutdown. */
  @Override
  public void kill() {
    setUnplugged.accept(true);
    node.ifPresent(MeshNode::abort);
    node = Optional.empty();
  }

  @Override
  public void freeze() {
    throw cannotFreeze();
  }

  @Override
  public void resume() {
    throw cannotFreeze();
  }

  private IllegalStateException cannotFreeze() {
    return new IllegalStateException(
        "freezing is not supported for %s, which shares the test's JVM; use mode = PROCESSES"
            .formatted(name()));
  }
}
