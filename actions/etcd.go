package actions

// etcdAll returns the actions, in the order in which menus show them.
func etcdAll() Set {
	return Set{
		moveLeader(), defragment(), promote(), removeMember(), updatePeers(),
		defragmentAll(healthWait), compact(), recoverNospace(healthWait), disarm(), addLearner(),
		saveSnapshot(),
		putKey(), editKey(), deleteKey(), revokeLease(),
	}
}
