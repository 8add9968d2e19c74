// Otherwise Next.js asks the internet whether it should be upgraded.
export default { experimental: { agentUpgrade: false } };
