"""Logs three exceptions in each round, and dies of one."""
import logging
import sys
import threading
import time

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")


class CartLocked(Exception):
    pass


def fail(message: str) -> None:
    try:
        int("twelve")
    except ValueError as cause:
        raise CartLocked(message) from cause


for order in range(int(sys.argv[1])):
    try:
        fail(f"order {order}\n[SQL: select 1]")
    except CartLocked:
        logging.exception("order failed")
        try:
            sys.argv[9]
        except IndexError:
            logging.exception("rollback failed")

    worker = threading.Thread(target=fail, args=("in a thread",))
    worker.start()
    worker.join()
    logging.info("heartbeat")
    time.sleep(0.02)

fail("uncaught")
