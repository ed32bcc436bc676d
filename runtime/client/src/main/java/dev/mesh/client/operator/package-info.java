/**
 * The operator's routes as their two ends see them. Each record is the JSON of an answer: a peer
 * fills it, and {@link dev.mesh.client.operator.RemoteOperator} reads it. The components are the
 * names of the fields, so they never change. An unknown value is absent.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.client.operator;

import org.apiguardian.api.API;
