// Logs three exceptions in each round, and dies of one.
function caught(work) {
  try {
    work();
  } catch (error) {
    return error;
  }
}

function round(left) {
  if (left === 0) {
    require("fs").readFileSync("/no/prices");
  }

  const cause = caught(() => require("fs").readFileSync("/no/cart"));
  console.error(new Date().toISOString(), "ERROR order failed", new Error("cart is locked", { cause }));
  console.error(caught(() => null.price));
  console.error(new AggregateError([cause, cause], "no replica answered"));
  console.error(new Date().toISOString(), "INFO heartbeat");
  setTimeout(round, 20, left - 1);
}

round(Number(process.argv[2]));
