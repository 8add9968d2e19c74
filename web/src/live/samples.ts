// Sums over lists.
export { sum } from "./rate";
