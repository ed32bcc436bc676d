package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.table.CompatKinds;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.ExactKinds;
import dev.mesh.protocols.tasks.table.KindTable;
import dev.mesh.protocols.tasks.table.TaskGroups;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import dev.mesh.protocols.tasks.values.SharedResults;

/**
 * Creates the rules of this package, and gives each the tables that it needs. The rules call each
 * other through this class, which has no table itself. They do so directly, because all replicas
 * must share the order of these calls.
 */
public final class WorkflowRules {
  public final Workflows workflows;
  public final Children children;
  public final ChildProxies proxies;
  public final ProxiedChildren proxied;
  public final OwnIds ownIds;
  public final LateChildren lateChildren;
  public final Signals signals;
  public final SignalWindows windows;
  public final NextTasks nextTasks;
  public final ReusedIds reusedIds;
  public final Cleanups cleanups;
  public final Stops stops;
  public final EarlyStops earlyStops;
  public final ChildOrders childOrders;
  public final OwedEnds owedEnds;
  public final Holds holds;
  public final Dependencies dependencies;
  public final Watchers watchers;
  public final Followers followers;
  public final Keys keys;
  public final NextStates nextStates;
  public final Deadlocks deadlocks;
  public final KeptTasks kept;
  public final Release02 release02;
  public final Release03 release03;
  public final ExactKinds exactKinds;
  final Outcomes outcomes;
  final Rivals rivals;
  final CompatKinds compat;

  public WorkflowRules(
      CurrentEntry entry,
      LedgerBounds bounds,
      BufferedRows rows,
      TaskStore tasks,
      EndedTasks ended,
      KindTable kinds,
      Attachments attachments,
      SharedResults shared,
      KeyRows keyRows,
      TaskGroups groups,
      Mail mail,
      CompatKinds compat) {
    this.compat = compat;
    exactKinds = new ExactKinds(rows);
    workflows = new Workflows(this, entry, bounds, tasks, attachments);
    children = new Children(this, entry, bounds, rows, tasks);
    proxies = new ChildProxies(this, entry, tasks, mail);
    proxied = new ProxiedChildren(this, entry, bounds, tasks, ended, keyRows, mail);
    ownIds = new OwnIds(rows);
    lateChildren = new LateChildren(this, entry, bounds, tasks, keyRows, compat);
    signals = new Signals(this, entry, bounds, tasks, attachments);
    windows = new SignalWindows(entry, tasks, attachments.backlogs());
    nextTasks = new NextTasks(this, entry, bounds, rows, tasks, attachments);
    reusedIds = new ReusedIds(this, entry, tasks, ended, attachments);
    cleanups = new Cleanups(this, entry, tasks, ended, shared);
    stops = new Stops(this, entry, tasks);
    earlyStops = new EarlyStops(this, entry, tasks);
    childOrders = new ChildOrders(this, entry, tasks, attachments, mail);
    owedEnds = new OwedEnds(this, entry, rows, tasks);
    holds = new Holds(this, entry, bounds, rows, tasks);
    dependencies = new Dependencies(this, entry, bounds, rows, tasks, mail);
    watchers = new Watchers(this, entry, bounds, rows, tasks, ended, attachments, mail);
    followers = new Followers(this, entry, tasks);
    keys = new Keys(this, entry, bounds, tasks, keyRows, groups);
    nextStates = new NextStates(entry, keyRows, compat);
    deadlocks = new Deadlocks(this, entry, tasks, keyRows, mail);
    rivals = new Rivals(this, entry, tasks, keyRows);
    kept = new KeptTasks(this, entry, bounds, rows, tasks, ended, kinds, attachments, shared);
    outcomes = new Outcomes(entry, bounds, tasks, attachments, shared);
    release02 = new Release02(this, entry, tasks);
    release03 = new Release03(this, entry, bounds, tasks, mail);
  }
}
