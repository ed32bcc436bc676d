package dev.mesh;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import dev.mesh.http.turns.TeamQueue;
import dev.mesh.libraries.PekkoInternals;
import dev.mesh.mcp.OpenRequests;
import dev.mesh.peer.PeerLifecycle;
import dev.mesh.persistence.Errors;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.Repeat;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.Stages;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.usercode.WorkerThreads;
import dev.mesh.task.values.BatchOrder;
import dev.mesh.task.values.Budget;
import dev.mesh.task.values.SendOrder;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.pattern.Patterns;

/**
 * Enforces the architecture: no package cycles, and modules and layers that depend downward only.
 */
@AnalyzeClasses(
    packages = "dev.mesh",
    importOptions = {ImportOption.DoNotIncludeTests.class, LayersTest.NoTestJars.class})
@ArchTag("lane2")
class LayersTest {
  private static final String[] OWN_JARS = {
    "dev.mesh.cli.bench..",
    "dev.mesh.protocols.simulation",
    "dev.mesh.cli.demo..",
    "dev.mesh.cli.migrate"
  };

  /** Leaves out the helpers that the tests of other modules share. */
  static final class NoTestJars implements ImportOption {
    @Override
    public boolean includes(Location location) {
      return !location.contains("-tests.jar");
    }
  }

  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices().assignedFrom(eachPackage()).should().beFreeOfCycles();

  @ArchTest
  static final ArchRule layersDependDownward =
      layeredArchitecture()
          .consideringOnlyDependenciesInLayers()
          .layer("command line")
          .definedBy("dev.mesh.cli..")
          .layer("node")
          .definedBy("dev.mesh.server..", "dev.mesh.served..")
          .layer("http")
          .definedBy("dev.mesh.http..", "dev.mesh.mcp..")
          .layer("peer")
          .definedBy(
              "dev.mesh",
              "dev.mesh.node",
              "dev.mesh.peer..",
              "dev.mesh.operator..",
              "dev.mesh.pekko")
          .layer("decisions")
          .definedBy("dev.mesh.decision..")
          .layer("tasks")
          .definedBy("dev.mesh.task..")
          .layer("memory")
          .definedBy("dev.mesh.memory..")
          .layer("locks")
          .definedBy("dev.mesh.lock..")
          .layer("pbft")
          .definedBy("dev.mesh.pbft..")
          .layer("state machines")
          .definedBy("dev.mesh.statemachine..")
          .layer("groups")
          .definedBy("dev.mesh.groups..")
          .layer("persistence")
          .definedBy("dev.mesh.persistence..")
          .layer("protocols")
          .definedBy("dev.mesh.protocols..")
          .whereLayer("command line")
          .mayNotBeAccessedByAnyLayer()
          .whereLayer("node")
          .mayOnlyBeAccessedByLayers("command line")
          .whereLayer("http")
          .mayOnlyBeAccessedByLayers("node", "command line")
          .whereLayer("persistence")
          .mayOnlyBeAccessedByLayers(
              "groups",
              "pbft",
              "decisions",
              "tasks",
              "memory",
              "locks",
              "state machines",
              "peer",
              "node",
              "command line")
          .whereLayer("memory")
          .mayOnlyBeAccessedByLayers("tasks", "peer", "node", "http", "command line")
          .whereLayer("state machines")
          .mayOnlyBeAccessedByLayers("pbft", "decisions", "locks", "peer", "node", "command line")
          .whereLayer("pbft")
          .mayOnlyBeAccessedByLayers("decisions", "peer", "node", "command line")
          .whereLayer("locks")
          .mayOnlyBeAccessedByLayers("tasks", "memory", "peer", "node", "http", "command line")
          .whereLayer("decisions")
          .mayOnlyBeAccessedByLayers("peer", "node", "http")
          .whereLayer("tasks")
          .mayOnlyBeAccessedByLayers("decisions", "peer", "node", "http", "command line")
          // The deprecated name of an interface extends the present one.
          .ignoreDependency(
              "dev.mesh.persistence.replicated.ReplicatedMachine",
              "dev.mesh.statemachine.ReplicatedMachine")
          // The routes reach the peer through this one class.
          .ignoreDependency(
              resideInAnyPackage("dev.mesh.http..", "dev.mesh.mcp.."),
              belongToAnyOf(ServedPeer.class))
          // OpenCalls also ends HTTP requests when the peer stops; the others are plain helpers.
          .ignoreDependency(
              resideInAPackage("dev.mesh.http.."),
              belongToAnyOf(OpenCalls.class, Errors.class, Stages.class))
          .ignoreDependency(
              resideInAPackage("dev.mesh.mcp.."),
              belongToAnyOf(OpenCalls.class, Repeat.class, Stages.class));

  /** An installation may leave these jars out. */
  @ArchTest
  static final ArchRule nothingNeedsTheBenchmarksTheDemoOrTheMigration =
      noClasses()
          .that()
          .resideOutsideOfPackages(OWN_JARS)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(OWN_JARS);

  /**
   * Only the command {@code mesh demo} leads to the liar, so no peer does. A setting cannot load
   * these classes by name either: Pekko, Logback and the JVM need a type that they know.
   */
  @ArchTest
  static void noPeerCanReachTheLiar(JavaClasses classes) {
    Set<JavaClass> reaching = new HashSet<>(Set.of(classes.get("dev.mesh.cli.demo.Liar")));
    for (int known = 0; known < reaching.size(); ) {
      known = reaching.size();
      List.copyOf(reaching).stream()
          .flatMap(it -> it.getDirectDependenciesToSelf().stream())
          .forEach(it -> reaching.add(it.getOriginClass()));
    }
    Map<String, Set<String>> supertypes = new TreeMap<>();
    for (JavaClass type : reaching) {
      Set<String> names = new TreeSet<>();
      type.getAllClassesSelfIsAssignableTo().forEach(it -> names.add(it.getSimpleName()));
      names.removeAll(Set.of(type.getSimpleName(), "Object"));
      supertypes.put(type.getSimpleName(), names);
    }
    assertEquals(
        Map.of(
            "Liar", Set.of("Receiver", "AutoCloseable"),
            "LieScene", Set.of("Scene"),
            "DemoCommand", Set.of("Callable")),
        supertypes);
  }

  /** The module path refuses a package that two jars have. */
  @ArchTest
  static void aPackageLivesInOneJar(JavaClasses classes) {
    Map<String, Set<String>> jars = new TreeMap<>();
    for (JavaClass type : classes) {
      String place = type.getSource().orElseThrow().getUri().toString();
      jars.computeIfAbsent(type.getPackageName(), it -> new TreeSet<>())
          .add(place.substring(0, place.lastIndexOf("dev/mesh/")));
    }
    jars.values().removeIf(it -> it.size() == 1);
    assertEquals(Map.of(), jars);
  }

  /** Scala's private[remote] and its like leave no trace that Java's compiler would heed. */
  @ArchTest
  static void aPeerChecksAllInternalsOfPekkoThatItCalls(JavaClasses classes) {
    Set<String> called = new TreeSet<>();
    for (JavaClass type : classes) {
      for (JavaMethodCall call : type.getMethodCallsFromSelf()) {
        String owner = call.getTargetOwner().getName().replace("org.apache.pekko.", "");
        if (owner.matches("remote\\..*|cluster\\.Internal.*|actor\\.\\w*Cell|.*\\.internal\\..*")
            && !owner.matches(
                ".*\\.(UniqueAddress|SSLEngineProvider|\\w*QuarantinedEvent)|io\\..*")) {
          called.add(
              "%s#%s:%s"
                  .formatted(
                      owner, call.getName(), call.getTarget().getRawReturnType().getSimpleName()));
        }
      }
    }
    assertEquals(new TreeSet<>(PekkoInternals.USED), called);
  }

  @ArchTest
  static final ArchRule httpUsesPublicInterfacesOnly =
      noClasses()
          .that()
          .resideInAnyPackage("dev.mesh.http..", "dev.mesh.mcp..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("dev.mesh.peer..", "dev.mesh.groups..", "dev.mesh.protocols.raft..");

  /**
   * A future that an actor or a timer completes must come from {@link OpenCalls}, which completes
   * the future when the actor system terminates. The rule leaves out futures that only the store, a
   * connection, a thread, the process or another future completes.
   */
  @ArchTest
  static final ArchRule everyCallEnds =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "dev.mesh.callbacks..",
              "dev.mesh.cli..",
              "dev.mesh.client..",
              "dev.mesh.persistence.local..",
              "dev.mesh.persistence.store..",
              "dev.mesh.http.wire..")
          .and()
          .haveSimpleNameNotStartingWith("TaskLines")
          .and()
          .doNotBelongToAnyOf(OpenCalls.class, PeerLifecycle.class, ReplicatedLogExtension.class)
          .and()
          .haveSimpleNameNotStartingWith("OrderedWrites")
          .and()
          .doNotBelongToAnyOf(
              OpenRequests.class,
              BatchOrder.class,
              Budget.class,
              SendOrder.class,
              TeamQueue.class,
              WorkerThreads.class)
          .should()
          .callConstructor(CompletableFuture.class)
          .orShould()
          .dependOnClassesThat()
          .belongToAnyOf(AskPattern.class, Patterns.class);

  /**
   * On two processors, the JDK's common pool has one thread. An application that blocks it must not
   * hold up the mesh in the same JVM.
   */
  @ArchTest
  static final ArchRule librariesLeaveTheCommonPoolAlone =
      noClasses()
          .that()
          .resideOutsideOfPackages("dev.mesh.cli..", "dev.mesh.testkit..")
          .should()
          .callMethodWhere(describe("the common pool runs the step", LayersTest::usesCommonPool));

  private static boolean usesCommonPool(JavaMethodCall call) {
    return call.getTargetOwner().isAssignableTo(CompletionStage.class)
        && call.getName().matches(".*Async|delayedExecutor")
        && call.getTarget().getRawParameterTypes().stream()
            .noneMatch(it -> it.isEquivalentTo(Executor.class));
  }

  private static SliceAssignment eachPackage() {
    return new SliceAssignment() {
      @Override
      public SliceIdentifier getIdentifierOf(JavaClass type) {
        return SliceIdentifier.of(type.getPackageName());
      }

      @Override
      public String getDescription() {
        return "packages";
      }
    };
  }
}
