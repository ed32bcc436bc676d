package dev.mesh.spring;

import dev.mesh.Mesh;
import dev.mesh.MeshBuilder;
import dev.mesh.client.RemoteMesh;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apiguardian.api.API;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.FileSystemUtils;

/** The bean behind {@link AutoConfigureTestMesh}. It owns the folder, and outlives the handlers. */
@API(status = API.Status.INTERNAL)
public final class TemporaryMesh implements DisposableBean {
  private final Path folder;
  private volatile Runnable stop = () -> {};
  private Optional<URI> address = Optional.empty();

  TemporaryMesh() throws IOException {
    folder = Files.createTempDirectory("mesh-test-");
  }

  Path folder() {
    return folder;
  }

  /** Returns the address of a peer, for an application that is none. The first call starts it. */
  public synchronized URI serve() {
    address = address.or(() -> Optional.of(startPeer()));
    return address.orElseThrow();
  }

  private URI startPeer() {
    Assert.state(
        ClassUtils.isPresent("dev.mesh.server.ServerInApplication", getClass().getClassLoader()),
        "@AutoConfigureTestMesh starts a peer, but the client starter brings none; add dev.mesh:mesh-testkit with the scope test");
    int port = freePort();
    stop = Peer.start(folder, port);
    String url = "http://127.0.0.1:" + port;
    RemoteMesh.at(url)
        .paused(); // waits for the routes, which open a moment after the peer is ready
    return URI.create(url);
  }

  private static int freePort() {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException("the mesh of the test finds no free port", e);
    }
  }

  /** Keeps the peer's types out of the bean's class, which Spring inspects. */
  private static final class Peer {
    /** Returns the action that stops the peer. */
    static Runnable start(Path folder, int httpPort) {
      ActorSystem<?> system =
          ActorSystem.create(
              Behaviors.empty(), "mesh", MeshProperties.toServingConfig(folder, httpPort));
      try {
        Mesh.get(system).ready().toCompletableFuture().copy().orTimeout(2, TimeUnit.MINUTES).join();
        return () -> MeshBuilder.stop(system);
      } catch (RuntimeException e) {
        MeshBuilder.stop(system);
        throw e;
      }
    }
  }

  @Override
  public void destroy() throws IOException {
    stop.run();
    FileSystemUtils.deleteRecursively(folder);
  }
}
