// Stand-ins for the services that the examples call. They only print what they would do.
function service(answer) {
  return async (...values) => {
    console.log(...values);
    return answer;
  };
}

export const bank = { charge: service("paid"), refundIfPaid: service(null), transfer: service("booked") };
export const warehouse = { ship: service("parcel 1") };
export const servers = { rent: service(null), release: service(null) };
export const exporter = { start: service("export 1"), urlIfReady: service("https://example.com/export.csv") };
export const tools = { call: service("the tool's output") };
export const model = {
  next: service({ answer: "42" }),
  async *stream(prompt) {
    yield* `You have asked: ${prompt}`.split(" ");
  },
};
