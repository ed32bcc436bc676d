import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;

/** Runs a workflow at the peer in MESH_URL, with only mesh-client and what its POM brings. */
public final class Greeting {
  private static final Kind<String, String> GREET =
      Kind.of("greet", String.class, String.class).exact();

  private Greeting() {}

  public static void main(String[] args) {
    try (Workflows workflows = RemoteWorkflows.at(System.getenv("MESH_URL"))) {
      greet(workflows, "client");
    }
  }

  static void greet(Workflows workflows, String name) {
    workflows.handle(GREET, (it, steps) -> steps.step("choose", String.class, () -> "hello ") + it);
    System.out.println(workflows.start(GREET.task(name)).result());
  }
}
