package dev.mesh.multijvm.page;

import dev.mesh.Mesh;
import dev.mesh.decision.Proposal;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.util.List;

/** Drives the views of groups, schedules, memory, agents, locks and decisions. */
final class CoordinationViews extends Views {
  CoordinationViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    join(
        mesh.decisions()
            .propose(
                Proposal.of("deploy version 2").id("deploy").voters(List.of("ann", "bob", "eve"))));
    join(mesh.decisions().vote("deploy", "ann", true));
    look("decisions", "decisions", "deploy version 2", "yes ann", "not voted bob");
    join(join(mesh.openSession("ann", TestPeer.TIMEOUT)).lock("release").acquire(TestPeer.TIMEOUT));
    join(mesh.openSession("bob", TestPeer.TIMEOUT)).lock("release").acquire(TestPeer.TIMEOUT);
    look("locks", "locks", "ann since", "1. bob since");
    join(mesh.schedules().put(Schedule.of("nightly", "0 3 * * *", Task.of("echo"))));
    look("schedules", "schedules", "nightly", "0 3 * * *");
  }
}
