/**
 * The rules that say whether the work gets done, and that group failed tasks by their errors. Begin
 * with {@link dev.mesh.alerts.AlertRules}. {@code served.NodeAlerts} reads the facts for them.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.alerts;

import org.apiguardian.api.API;
