import unittest

from mesh.testing import WorkflowKit, both_ways
from orders import ORDER, Order, worker


class OrdersTest(unittest.TestCase):
    def test_ships_an_order(self) -> None:
        # Runs twice: straight through, and with a replay after each step.
        both_ways(self.ship_an_order)

    def ship_an_order(self, kit: WorkflowKit) -> None:
        kit.use(worker)
        order = kit.client.start(ORDER, Order("Ada", 1))
        self.assertEqual("shipped with a receipt for Ada", order.result())
