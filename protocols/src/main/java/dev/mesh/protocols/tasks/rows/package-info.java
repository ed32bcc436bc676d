/**
 * The ledger's view of its disk: sorted rows. {@link dev.mesh.protocols.tasks.rows.Table} lists
 * what is stored, and {@link dev.mesh.protocols.tasks.rows.BufferedRows} holds the changes until
 * the next checkpoint. The host implements {@link dev.mesh.protocols.tasks.rows.Rows}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.rows;

import org.apiguardian.api.API;
