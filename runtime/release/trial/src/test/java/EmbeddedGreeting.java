import dev.mesh.Mesh;
import java.nio.file.Path;

/** Runs the workflow at a peer in this JVM, with all modules on the class path. */
public final class EmbeddedGreeting {
  private EmbeddedGreeting() {}

  public static void main(String[] args) {
    try (Mesh mesh = Mesh.start(Path.of("data"))) {
      Greeting.greet(mesh.workflows(), "peer");
    }
  }
}
