package dev.mesh.spring.client;

import dev.mesh.spring.AutoConfigureTestMesh;
import dev.mesh.spring.MeshHandler;
import dev.mesh.task.Task;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;

/** The program of {@link WithoutPeerTest}. It has no library but those of the starter. */
@EnableAutoConfiguration
public class BareApplication {
  static final String SAYS = "the application says: ";
  private static final Kind<String, String> GREET = Kind.of("greet", String.class, String.class);
  private static final String TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

  @AutoConfigureTestMesh
  static class WithTestMesh extends BareApplication {}

  @MeshHandler("greet")
  String greet(String name, Steps steps) throws Exception {
    return steps.step("greet", String.class, () -> "hello " + name);
  }

  @MeshHandler(value = "nightly", schedule = "0 3 * * *")
  void nightly() {}

  public static void main(String[] args) throws InterruptedException {
    try (ConfigurableApplicationContext context =
        SpringApplication.run(BareApplication.class, args)) {
      ApplicationAvailability state = context.getBean(ApplicationAvailability.class);
      say(state.getLivenessState() + " " + state.getReadinessState());
      while (state.getReadinessState() != ReadinessState.ACCEPTING_TRAFFIC) {
        TimeUnit.MILLISECONDS.sleep(20); // this class path has no Awaitility
      }
      Workflows workflows = context.getBean(Workflows.class);
      say(workflows.start(GREET.task("Ada")).result());
      say(workflows.start(GREET.task("Bob").with((Task it) -> it.traceparent(TRACE))).result());
    }
    try {
      SpringApplication.run(WithTestMesh.class, args).close();
    } catch (RuntimeException e) {
      say(NestedExceptionUtils.getMostSpecificCause(e).getMessage());
    }
  }

  private static void say(String text) {
    System.out.println(SAYS + text);
  }
}
